using Microsoft.Extensions.Options;
using StreamCoord.Configuration;

namespace StreamCoord.Gateway.Http;

/// <summary>Validates <see cref="HttpGatewayOptions"/> at startup. A failure names the key and the accepted range.</summary>
public sealed class HttpGatewayOptionsValidator : IValidateOptions<HttpGatewayOptions>
{
    /// <inheritdoc/>
    public ValidateOptionsResult Validate(string? name, HttpGatewayOptions options) =>
        DeclaredOption.CheckRanges(options, separator: ':').Concat(CheckOrigins(options)).ToArray() is [_, ..] failures
            ? ValidateOptionsResult.Fail(failures)
            : ValidateOptionsResult.Success;

    private static IEnumerable<string> CheckOrigins(HttpGatewayOptions options) =>
        from origin in RequestSource.Split(options.AllowedOrigins)
        where RequestSource.OriginOf(origin) is null
        select $"{HttpGatewayOptions.Section}:{nameof(options.AllowedOrigins)} has '{origin}'. "
            + "Give each origin without a path or a wildcard, as in https://shop.example.com;http://localhost:5173.";
}
