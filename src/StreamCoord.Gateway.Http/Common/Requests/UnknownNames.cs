using Microsoft.AspNetCore.Http.Features;
using StreamCoord.Api.Models;

namespace StreamCoord.Gateway.Http;

/// <summary>
/// Refuses what a route does not declare. A misspelt filter would otherwise select everything, and so would a body that nothing reads.
/// </summary>
internal static class UnknownNames
{
    private const int ShownCharsMax = 100;

    /// <summary>Wraps a route's handler, so that it runs only if the route's metadata declares all that the request has.</summary>
    public static RequestDelegate Guard(RequestDelegate handler, object[] metadata)
    {
        if (metadata.OfType<IgnoresUnknownNames>().Any())
        {
            return handler;
        }
        string[] known = [.. metadata.OfType<ApiParameter>().Where(each => each.Kind != ParameterKind.Header).Select(each => each.Name)];
        bool takesBody = metadata.OfType<ApiBody>().Any();
        return context =>
        {
            if (context.Request.QueryString.HasValue)
            {
                RequireKnown(context.Request.Query, known);
            }
            return !takesBody && context.Features.Get<IHttpRequestBodyDetectionFeature>() is { CanHaveBody: true }
                ? ServeWithoutBodyAsync(context, handler)
                : handler(context);
        };
    }

    /// <summary>Names the unknown member or parameter, the nearest known one, and all others.</summary>
    public static GatewayError Refuse(string kind, string prefix, string name, string[] known)
    {
        string shown = name.Length <= ShownCharsMax ? name : $"{name[..ShownCharsMax]}…";
        string advice = known.MinBy(each => EditDistance.Between(each.ToUpperInvariant(), shown.ToUpperInvariant())) is { } nearest
            ? $"The nearest is '{nearest}'. The {kind}s are: {string.Join(", ", known)}."
            : "This route takes none.";
        return GatewayErrors.InvalidRequest($"The {kind} '{prefix}{shown}' is unknown. {advice}");
    }

    private static void RequireKnown(IQueryCollection query, string[] known)
    {
        foreach (string name in query.Keys)
        {
            if (!known.Contains(name, StringComparer.OrdinalIgnoreCase))
            {
                RequestException.Throw(Refuse("parameter", "", name, known));
            }
        }
    }

    // Some clients send an empty object with every POST.
    private static async Task ServeWithoutBodyAsync(HttpContext context, RequestDelegate handler)
    {
        try
        {
            await JsonBody.TryReadAsync<Nothing>(context);
        }
        catch (RequestException refusal) when (refusal.Error.Line is not null)
        {
            throw new RequestException(GatewayErrors.InvalidRequest("This route takes no body. Send the request without it."));
        }
        await handler(context);
    }
}

/// <summary>Marks a route that changes nothing, and whose original servers ignore what newer clients add.</summary>
internal sealed record IgnoresUnknownNames;
