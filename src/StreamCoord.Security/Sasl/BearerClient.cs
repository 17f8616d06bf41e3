using System.Text;

namespace StreamCoord.Security;

/// <summary>Writes the client's messages of OAUTHBEARER (RFC 7628). Immutable.</summary>
public sealed class BearerClient
{
    private const char Separator = '\u0001';
    private const int ExtensionsLengthMax = 4096;

    private readonly string _extensions;

    /// <summary>Takes the SASL extensions (KIP-342) as name=value, separated by commas.</summary>
    /// <exception cref="FormatException">They have another form.</exception>
    public BearerClient(string? extensions)
    {
        string[] pairs = (extensions ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        _extensions =
            extensions?.Length is null or <= ExtensionsLengthMax && pairs.All(IsExtension)
                ? string.Concat(pairs.Select(pair => pair + Separator))
                : throw new FormatException(
                    "The OAuth extensions are invalid. Write name=value, separated by commas, with names of letters other than auth."
                );
    }

    /// <summary>The response to the server's <see cref="BearerMessage.Refusal"/>.</summary>
    public static byte[] Acknowledge() => [(byte)Separator];

    /// <summary>The message that presents a token.</summary>
    public byte[] First(string token) => Encoding.UTF8.GetBytes($"n,,{Separator}auth=Bearer {token}{Separator}{_extensions}{Separator}");

    private static bool IsExtension(string pair) =>
        pair.Split('=', 2) is [{ Length: > 0 } name and not "auth", { Length: > 0 } value]
        && name.All(char.IsAsciiLetter)
        && value.All(each => each is >= ' ' and <= '~');
}
