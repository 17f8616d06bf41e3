using Microsoft.Extensions.Options;
using StreamCoord.Configuration;
using StreamCoord.Log;

namespace StreamCoord.Grains.Partitions;

/// <summary>Validates the <c>StreamCoord:Log</c> section. Errors name the key and its valid range.</summary>
internal sealed class LogOptionsValidator : IValidateOptions<LogOptions>
{
    public ValidateOptionsResult Validate(string? name, LogOptions options) =>
        DeclaredOption.CheckRanges(options, separator: ';').ToArray() is [_, ..] failures
            ? ValidateOptionsResult.Fail(failures)
            : ValidateOptionsResult.Success;
}
