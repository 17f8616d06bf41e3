using System.Globalization;
using System.Text.Json;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Net.Http.Headers;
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
        if (RegistryFormat.AppliesTo(context))
        {
            return JsonReply.WriteAsync(
                context,
                error.Status,
                writer => WriteConfluent(writer, error),
                RegistryFormat.TypeFor(context.Request)
            );
        }
        if (context.GetEndpoint() is null && !ApiVersions.IsV2(context.Request.Path) && !ApiVersions.IsV3(context.Request.Path))
        {
            // Registry clients probe for optional routes, and understand only their own form of a 404.
            return JsonReply.WriteAsync(
                context,
                error.Status,
                writer => WriteProblem(writer, error, hasConfluentFields: true),
                "application/problem+json"
            );
        }
        return ApiVersions.IsV3(context.Request.Path) ? JsonReply.WriteAsync(context, error.Status, writer => WriteConfluent(writer, error))
            : ApiVersions.IsV2(context.Request.Path)
                ? JsonReply.WriteAsync(context, error.Status, writer => WriteConfluent(writer, error), MediaTypes.ErrorTo(context.Request))
            : JsonReply.WriteAsync(context, error.Status, writer => WriteProblem(writer, error), "application/problem+json");
    }

    /// <summary>Writes one error object in Confluent's format.</summary>
    public static void WriteConfluent(Utf8JsonWriter writer, GatewayError error)
    {
        writer.WriteStartObject();
        writer.WriteNumber("error_code", error.ConfluentCode);
        writer.WriteString("message", error.Detail);
        writer.WriteEndObject();
    }

    private static void WriteProblem(Utf8JsonWriter writer, GatewayError error, bool hasConfluentFields = false)
    {
        writer.WriteStartObject();
        writer.WriteString("type", "about:blank");
        writer.WriteString("title", ReasonPhrases.GetReasonPhrase(error.Status));
        writer.WriteNumber("status", error.Status);
        writer.WriteString("code", error.Code);
        writer.WriteString("detail", error.Detail);
        if (hasConfluentFields)
        {
            writer.WriteNumber("error_code", error.ConfluentCode);
            writer.WriteString("message", error.Detail);
        }
        foreach ((string name, long value) in error.Extensions)
        {
            writer.WriteNumber(name, value);
        }
        if (error.Resume is { } resume)
        {
            writer.WriteString("resume", resume);
        }
        if (error.ETag is { } etag)
        {
            writer.WriteString("etag", etag);
        }
        if (error.Partitions is { } partitions)
        {
            writer.WriteStartArray("partitions");
            foreach (int partition in partitions)
            {
                writer.WriteNumberValue(partition);
            }
            writer.WriteEndArray();
        }
        if (error.Results is { } results)
        {
            writer.WriteStartArray("results");
            foreach (string code in results)
            {
                writer.WriteStringValue(code);
            }
            writer.WriteEndArray();
        }
        writer.WriteEndObject();
    }
}
