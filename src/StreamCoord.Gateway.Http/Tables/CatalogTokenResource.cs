using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.Primitives;
using StreamCoord.Api.Models;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Tables;

/// <summary>OAuth's client credentials, with which Iceberg clients log in. The client is a user with a password. Thread-safe.</summary>
internal sealed class CatalogTokenResource(UserDirectory users, LoginTickets tickets, HttpAuthentication authentication)
{
    private const int FormBytesMax = 16 * 1024;

    public async Task PostAsync(HttpContext context)
    {
        (string? user, string? password) = HttpAuthentication.TryReadBasic(context.Request.Headers.Authorization);
        if (user is null && await ReadFormAsync(context) is var form)
        {
            (user, password) = (form.GetValueOrDefault("client_id"), form.GetValueOrDefault("client_secret"));
            // Java's client first tries to exchange its token, and then sends its password again.
            if (
                authentication.IsEnabled
                && password is null
                && (string?)form.GetValueOrDefault("grant_type") is not (null or "client_credentials")
            )
            {
                await WriteAsync(
                    context,
                    StatusCodes.Status400BadRequest,
                    new OAuthError("unsupported_grant_type", "Use the grant client_credentials.")
                );
                return;
            }
        }
        // Without access control, a client that is configured with credentials must still work.
        if (authentication.IsEnabled && (user is null || password is null || !users.Verify(user, password)))
        {
            await authentication.DelayFailureAsync(context);
            await WriteAsync(
                context,
                StatusCodes.Status401Unauthorized,
                new OAuthError("invalid_client", "The user or the password is wrong.")
            );
            return;
        }
        await WriteAsync(
            context,
            StatusCodes.Status200OK,
            new CatalogToken(
                tickets.Issue(user ?? "", null, isOfProvider: false, IcebergFormat.ScopeOfCatalog),
                "bearer",
                "urn:ietf:params:oauth:token-type:access_token",
                (int)LoginTickets.LifetimeOf(isOfProvider: false).TotalSeconds
            )
        );
    }

    private static async Task<Dictionary<string, StringValues>> ReadFormAsync(HttpContext context)
    {
        using var reader = new FormReader(context.Request.Body) { ValueCountLimit = 16, ValueLengthLimit = FormBytesMax };
        try
        {
            return await reader.ReadFormAsync(context.RequestAborted);
        }
        catch (InvalidDataException tooLarge)
        {
            throw new RequestException(GatewayErrors.InvalidRequest($"The form cannot be read: {tooLarge.Message}"));
        }
    }

    private static Task WriteAsync<T>(HttpContext context, int status, T body)
    {
        context.Response.Headers.CacheControl = "no-store";
        context.Response.StatusCode = status;
        return JsonReply.WriteModelAsync(context, body);
    }
}
