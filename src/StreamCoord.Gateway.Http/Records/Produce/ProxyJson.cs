using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using StreamCoord.Schemas.Formats.Avro;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>Writes a JSON key or value as the Confluent REST Proxy does. A key's bytes decide its partition. Pure.</summary>
internal static partial class ProxyJson
{
    public static byte[] BytesOf(JsonElement data)
    {
        var json = new JavaJson(sortsKeys: false, depthMax: int.MaxValue, lengthMax: int.MaxValue) { KeepsLongNumbers = true };
        try
        {
            json.WriteValue(data);
        }
        catch (InvalidOperationException)
        {
            throw new RequestException(
                GatewayErrors.InvalidRequest("Bad Request: The record holds text that is not valid UTF-8 or UTF-16.")
            );
        }
        // When Jackson writes bytes instead of text, it escapes both halves of a surrogate pair.
        return Encoding.UTF8.GetBytes(Surrogate().Replace(json.ToString(), half => $"\\u{(int)half.ValueSpan[0]:X4}"));
    }

    [GeneratedRegex(@"[\uD800-\uDFFF]")]
    private static partial Regex Surrogate();
}
