using System.Globalization;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Net.Http.Headers;
using StreamCoord.Api.Models;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http;

/// <summary>Writes errors: in Confluent's format on REST Proxy paths, as RFC 9457 problem details elsewhere.</summary>
internal static class ErrorResponse
{
    /// <summary>Writes the error response. The response must not have started.</summary>
    public static Task WriteAsync(HttpContext context, GatewayError error)
    {
        if (error.IsRetriable)
        {
            context.Response.Headers.RetryAfter = error.RetryAfterSeconds.ToString(CultureInfo.InvariantCulture);
        }
        if (error.ETag is { } etag)
        {
            context.Response.Headers.ETag = etag;
        }
        if (error.Status == StatusCodes.Status401Unauthorized)
        {
            context.Response.Headers.WWWAuthenticate = "Basic realm=\"StreamCoord\", charset=\"UTF-8\"";
            UserDirectory? users = context.RequestServices.GetService<UserDirectory>();
            if (users?.Kerberos is not null)
            {
                context.Response.Headers.Append(HeaderNames.WWWAuthenticate, HttpAuthentication.Negotiate);
            }
            if (users?.Tokens is not null)
            {
                context.Response.Headers.Append(HeaderNames.WWWAuthenticate, "Bearer realm=\"StreamCoord\"");
            }
        }
        if (IcebergFormat.AppliesTo(context.Request.Path))
        {
            return IcebergFormat.WriteErrorAsync(context, error);
        }
        PathString path = context.Request.Path;
        context.Response.StatusCode = error.Status;
        string? confluentType =
            RegistryFormat.AppliesTo(context) ? RegistryFormat.TypeFor(context.Request)
            : ApiVersions.IsV3(path) ? "application/json"
            : ApiVersions.IsV2(path) ? MediaTypes.ErrorTo(context.Request)
            : null;
        if (confluentType is not null)
        {
            return JsonReply.WriteModelAsync(context, new ConfluentError(error.ConfluentCode, error.Detail), confluentType);
        }
        var problem = new ApiError("about:blank", ReasonPhrases.GetReasonPhrase(error.Status), error.Status, error.Code, error.Detail)
        {
            Line = error.Line,
            Etag = error.ETag,
        };
        if (context.GetEndpoint() is null)
        {
            // Registry clients probe for optional routes, and understand only their own form of a 404.
            problem = problem with { ErrorCode = error.ConfluentCode, Message = error.Detail };
        }
        return JsonReply.WriteModelAsync(context, error.Extend?.Invoke(problem) ?? problem, "application/problem+json");
    }
}
