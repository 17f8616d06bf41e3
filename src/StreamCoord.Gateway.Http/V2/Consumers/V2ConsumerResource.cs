using System.Globalization;
using System.Text.Json;
using Microsoft.Extensions.Options;
using StreamCoord.Api.Models;

namespace StreamCoord.Gateway.Http.V2;

/// <summary>Creates and deletes v2 consumers under /consumers/{group}. Thread-safe.</summary>
internal sealed class V2ConsumerResource(ConsumerInstances instances, IOptions<HttpGatewayOptions> options)
{
    private const int NameLengthMax = 249;
    private const int RequestTimeoutMsLimit = 30_000;

    public async Task CreateAsync(HttpContext context)
    {
        string contentType = MediaTypes.AnswerTo(context.Request);
        string group = GroupOf(context);
        CreateConsumerBody body = await V2Body.TryReadAsync<CreateConsumerBody>(context) ?? new();
        ConsumerConfig config = ConfigOf(context, group, body);
        instances.Create(config);
        string path = $"/consumers/{Uri.EscapeDataString(group)}/instances/{Uri.EscapeDataString(config.Name)}";
        await JsonReply.WriteModelAsync(context, new V2Consumer(config.Name, AddressOf(context) + path), contentType);
    }

    public async Task DeleteAsync(HttpContext context)
    {
        await instances.EndAsync(context);
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    /// <summary>The address at which the client reaches this silo again.</summary>
    public string AddressOf(HttpContext context) =>
        $"{context.Request.Scheme}://{options.Value.AdvertisedEndpoint ?? context.Request.Host.ToString()}{context.Request.PathBase}";

    public static string GroupOf(HttpContext context)
    {
        string group = RequestParameters.Group(context);
        return group.Length <= NameLengthMax
            ? group
            : throw new RequestException(V2Errors.InvalidConfig($"a group name must not exceed {NameLengthMax} characters."));
    }

    public ConsumerConfig ConfigOf(HttpContext context, string group, CreateConsumerBody body)
    {
        string name = body.Name ?? body.Id ?? $"rest-consumer-{Guid.NewGuid():N}";
        if (name.Length is 0 or > NameLengthMax || name.Any(c => char.IsControl(c) || c == '/'))
        {
            RequestException.Throw(
                V2Errors.InvalidConfig($"'name' must have 1 to {NameLengthMax} characters, without slashes or control characters.")
            );
        }
        RequireNumber("fetch.min.bytes", body.FetchMinBytes ?? body.ResponseMinBytes, 1, 1, int.MaxValue);
        return new ConsumerConfig(
            group,
            name,
            FormatOf(body.Format),
            ResetOf(body.AutoOffsetReset),
            FlagOf(body.AutoCommitEnable),
            RequireNumber(
                "consumer.request.timeout.ms",
                body.ConsumerRequestTimeoutMs ?? body.RequestWaitMs,
                options.Value.ConsumerRequestTimeoutMs,
                0,
                RequestTimeoutMsLimit
            ),
            context.Connection.RemoteIpAddress?.ToString() ?? "unknown",
            context.Caller()
        );
    }

    private static EmbeddedFormat FormatOf(string? format) =>
        format?.ToLowerInvariant() switch
        {
            null or "binary" => EmbeddedFormat.Binary,
            "json" => EmbeddedFormat.Json,
            "avro" => EmbeddedFormat.Avro,
            "jsonschema" => EmbeddedFormat.JsonSchema,
            "protobuf" => EmbeddedFormat.Protobuf,
            _ => throw new RequestException(
                V2Errors.InvalidConfig($"the format is '{format}': expected binary, json, avro, jsonschema or protobuf.")
            ),
        };

    private static OffsetReset ResetOf(string? reset) =>
        reset?.ToLowerInvariant() switch
        {
            null or "latest" => OffsetReset.Latest,
            "earliest" => OffsetReset.Earliest,
            "none" => OffsetReset.None,
            _ => throw new RequestException(V2Errors.InvalidConfig($"auto.offset.reset is '{reset}': expected earliest, latest or none.")),
        };

    private static bool FlagOf(JsonElement? flag) =>
        flag switch
        {
            null or { ValueKind: JsonValueKind.Null or JsonValueKind.True } => true,
            { ValueKind: JsonValueKind.False } => false,
            { ValueKind: JsonValueKind.String } text when bool.TryParse(text.GetRawText().Trim('"'), out bool value) => value,
            _ => throw new RequestException(V2Errors.InvalidConfig("auto.commit.enable must be true or false.")),
        };

    private static int RequireNumber(string name, JsonElement? number, int @default, int min, int max)
    {
        if (number is null or { ValueKind: JsonValueKind.Null })
        {
            return @default;
        }
        string text = number.Value.GetRawText().Trim('"');
        return
            int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int value) && value >= min && value <= max
            ? value
            : throw new RequestException(V2Errors.InvalidConfig($"{name} must be a number from {min} to {max}."));
    }
}
