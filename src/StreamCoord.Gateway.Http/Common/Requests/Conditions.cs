using System.Text.Json;
using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Figures;

namespace StreamCoord.Gateway.Http;

/// <summary>
/// The members that a request's conditions have named, all of which matched. Another client can still come between that comparison and the
/// change, so a handler passes on to the store what the store can check by itself, such as a topic's id.
/// </summary>
internal sealed record HeldState(IReadOnlyList<JsonObject> Members)
{
    public static IReadOnlyList<JsonObject> Of(HttpContext context) => context.Features.Get<HeldState>()?.Members ?? [];

    public static string? Find(HttpContext context, string name) =>
        Of(context).Select(members => members[name]).OfType<JsonValue>().FirstOrDefault()?.ToString();
}

/// <summary>Refuses a request if what its <see cref="ApiClient.ConditionHeader"/> names has changed. Thread-safe.</summary>
internal sealed class Conditions(InnerRequests inner, IClusterFigures? figures = null)
{
    private const int RoutesMax = 4;
    private const int DifferencesMax = 5;

    public static RequestException Outdated(string difference) =>
        new(
            GatewayErrors.ConditionFailed($"Nothing was changed, because it is not as it was shown. {difference} Check it, and try again.")
        );

    public Task ServeAsync(HttpContext context, RequestDelegate next) =>
        context.Request.Headers.ContainsKey(ApiClient.ConditionHeader) ? ServeIfUnchangedAsync(context, next) : next(context);

    private static JsonObject Parse(string header)
    {
        try
        {
            return
                JsonNode.Parse(header, documentOptions: new() { AllowDuplicateProperties = false })
                    is JsonObject { Count: > 0 and <= RoutesMax } routes
                && routes.All(route => route.Value is JsonObject { Count: > 0 })
                ? routes
                : throw Invalid($"must map 1 to {RoutesMax} routes to members of their responses");
        }
        catch (JsonException)
        {
            throw Invalid("is not one JSON object");
        }
    }

    private static RequestException Invalid(string problem) =>
        new(
            GatewayErrors.InvalidRequest(
                $$$"""The header {{{ApiClient.ConditionHeader}}} {{{problem}}}. An example: {"/v1/groups/billing":{"members":0}}"""
            )
        );

    private async Task ServeIfUnchangedAsync(HttpContext context, RequestDelegate next)
    {
        JsonObject routes = Parse(context.Request.Headers[ApiClient.ConditionHeader].ToString());
        // The shared figures can be a second old.
        figures?.Invalidate();
        foreach ((string target, JsonNode? seen) in routes)
        {
            JsonNode? present = await ReadAsync(context, target);
            if (StateComparison.Compare(seen!.AsObject(), present).Take(DifferencesMax).ToArray() is [_, ..] differences)
            {
                throw Outdated(string.Join(' ', differences));
            }
        }
        context.Features.Set(new HeldState([.. routes.Select(route => route.Value!.AsObject())]));
        await next(context);
    }

    private async Task<JsonNode?> ReadAsync(HttpContext context, string target)
    {
        InnerRequest request = inner.Find<Comparable>(target)
            ?? throw Invalid($"names '{target}', which is not a route that it can compare");
        using var body = new MemoryStream();
        int status = await inner.RunAsync(InnerRequests.Prepare(context, request, context.RequestAborted), body);
        var response = JsonNode.Parse(body.GetBuffer().AsSpan(0, (int)body.Length));
        return status switch
        {
            StatusCodes.Status200OK => response,
            StatusCodes.Status404NotFound or StatusCodes.Status410Gone => throw Outdated("It no longer exists."),
            _ => throw new RequestException(
                GatewayErrors.OfStatus(
                    status,
                    $"Nothing was changed, because its present state could not be read. {response?["detail"] ?? response?["message"]}"
                )
            ),
        };
    }
}
