using System.Text;
using System.Text.Json;
using StreamCoord.Gateway.Http.Records;

namespace StreamCoord.Gateway.Http.Tests;

public sealed class ProxyJsonTests
{
    [Theory]
    [InlineData("\"a\u00A0b\u3000c\u2028\u007F\"", "\"a\u00A0b\u3000c\u2028\u007F\"")]
    [InlineData("""  "\u00e9\/\u001f\n<&>'" """, "\"é/\\u001F\\n<&>'\"")]
    [InlineData("\"😀\"", "\"\\uD83D\\uDE00\"")]
    [InlineData("""{ "a": 1.50, "b": [1e2, -0, 12345678.0], "a": 2.50 }""", """{"a":2.5,"b":[100.0,0,1.2345678E7]}""")]
    [InlineData("[12345678901234567890123, 1234567890123456789.25, 1e999]", "[12345678901234567890123,1234567890123456789.25,1e999]")]
    public void AValue_HasJacksonsBytes_ButLosesNoDigits(string given, string stored) =>
        Assert.Equal(stored, Encoding.UTF8.GetString(ProxyJson.BytesOf(JsonElement.Parse(given))));
}
