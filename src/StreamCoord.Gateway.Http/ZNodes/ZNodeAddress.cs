using System.Globalization;
using System.Text;
using System.Text.Unicode;

namespace StreamCoord.Gateway.Http.ZNodes;

/// <summary>
/// Converts between request URLs and znode paths. Uses the raw request target, because the web server removes dot segments and would turn
/// <c>DELETE /v1/znodes/a/..</c> into a request for the root.
/// </summary>
internal static class ZNodeAddress
{
    private const string Prefix = "/v1/znodes";

    /// <summary>Returns the znode path, percent-decoded once but not validated.</summary>
    public static string PathOf(HttpContext context, string prefix = Prefix)
    {
        ReadOnlySpan<char> address = RequestTarget.Path(context);
        if (
            !address.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)
            || (address.Length > prefix.Length && address[prefix.Length] != '/')
        )
        {
            RequestException.Throw(
                ZNodeErrors.BadArguments($"A znode URL must start with the literal prefix {prefix}, followed by the znode's path.")
            );
        }
        return address.Length == prefix.Length ? "/" : Decode(address[prefix.Length..]);
    }

    /// <summary>Returns a znode's percent-encoded URL path.</summary>
    public static string Of(string path) => Prefix + string.Join('/', path.Split('/').Select(Uri.EscapeDataString));

    private static string Decode(ReadOnlySpan<char> text)
    {
        byte[] bytes = new byte[text.Length];
        int count = 0;
        for (int i = 0; i < text.Length; i++)
        {
            if (text[i] != '%')
            {
                bytes[count++] = char.IsAscii(text[i]) ? (byte)text[i] : throw Undecodable();
            }
            else if (
                i + 2 < text.Length
                && byte.TryParse(text.Slice(i + 1, 2), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out byte value)
            )
            {
                bytes[count++] = value;
                i += 2;
            }
            else
            {
                throw Undecodable();
            }
        }
        ReadOnlySpan<byte> decoded = bytes.AsSpan(0, count);
        return Utf8.IsValid(decoded) ? Encoding.UTF8.GetString(decoded) : throw Undecodable();
    }

    private static RequestException Undecodable() => new(ZNodeErrors.BadArguments("The znode's path is not percent-encoded UTF-8."));
}
