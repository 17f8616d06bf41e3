using Microsoft.Extensions.Options;
using StreamCoord.Configuration;

namespace StreamCoord.Gateway.Http;

/// <summary>Validates <see cref="HttpGatewayOptions"/> at startup. A failure names the key and the accepted range.</summary>
public sealed class HttpGatewayOptionsValidator : IValidateOptions<HttpGatewayOptions>
{
    /// <inheritdoc/>
    public ValidateOptionsResult Validate(string? name, HttpGatewayOptions options) =>
        DeclaredOption.CheckRanges(options, separator: ':').ToArray() is [_, ..] failures
            ? ValidateOptionsResult.Fail(failures)
            : ValidateOptionsResult.Success;
}
