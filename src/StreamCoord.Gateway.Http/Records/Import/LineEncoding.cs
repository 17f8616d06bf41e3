using System.Text.Json;
using StreamCoord.Gateway.Http.Schemas;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>Encodes an imported key or value, which is JSON text, with a schema.</summary>
internal static class LineEncoding
{
    public static byte[] EncodeLine(this RecordEncoder encoder, ReadOnlyMemory<byte> text)
    {
        try
        {
            using var json = JsonDocument.Parse(text);
            return encoder.Encode(json.RootElement, GatewayErrors.InvalidRequest);
        }
        catch (JsonException invalid)
        {
            throw new LineException(
                GatewayErrors.InvalidRequest($"A key or value with a schema must be JSON: {FailureTranslation.Reason(invalid)}")
            );
        }
        catch (RequestException refusal)
        {
            throw new LineException(refusal.Error);
        }
    }
}
