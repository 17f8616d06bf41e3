using System.Text.Json;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Http.ZNodes;

/// <summary>The body of POST /v1/sessions.</summary>
/// <param name="TimeoutMs">The requested session timeout.</param>
internal readonly record struct OpenSessionBody(int TimeoutMs)
{
    /// <summary>The timeout that ZooKeeper clients typically request.</summary>
    private const int TimeoutMsDefault = 30_000;

    /// <summary>Parses the body. An empty body selects the default timeout.</summary>
    public static OpenSessionBody Read(ReadOnlySpan<byte> json)
    {
        if (json.IsEmpty)
        {
            return new OpenSessionBody(TimeoutMsDefault);
        }
        try
        {
            var reader = new Utf8JsonReader(StrictText.WithoutMark(json));
            int? timeoutMs = null;
            bool isObject = reader.Read() && reader.TokenType == JsonTokenType.StartObject;
            while (isObject && reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
            {
                timeoutMs =
                    reader.ValueTextEquals("timeout_ms"u8)
                    && reader.Read()
                    && reader.TokenType == JsonTokenType.Number
                    && reader.TryGetInt32(out int value)
                        ? value
                        : throw Malformed();
            }
            bool isComplete = isObject && reader.TokenType == JsonTokenType.EndObject && !reader.Read();
            return isComplete && timeoutMs is not < 1 ? new OpenSessionBody(timeoutMs ?? TimeoutMsDefault) : throw Malformed();
        }
        catch (JsonException exception)
        {
            throw new RequestException(FailureTranslation.InvalidJson(exception) with { Code = nameof(ZNodeError.MarshallingError) });
        }
    }

    private static RequestException Malformed() =>
        new(
            ZNodeErrors.BadArguments($$"""The body must be {"timeout_ms":{{TimeoutMsDefault}}}, with a positive whole number, or empty.""")
        );
}
