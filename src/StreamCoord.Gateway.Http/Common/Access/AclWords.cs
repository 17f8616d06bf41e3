using System.Text;

namespace StreamCoord.Gateway.Http;

/// <summary>Converts ACL enum values to and from the UPPER_SNAKE_CASE names that the Confluent REST Proxy uses. Pure.</summary>
internal static class AclWords
{
    /// <summary>Returns the name of a value.</summary>
    public static string Write<T>(T value)
        where T : struct, Enum
    {
        var word = new StringBuilder();
        foreach (char c in value.ToString())
        {
            _ = (char.IsAsciiLetterUpper(c) && word.Length > 0 ? word.Append('_') : word).Append(char.ToUpperInvariant(c));
        }
        return word.ToString();
    }

    /// <summary>Parses a name, ignoring case. Returns null if it is unknown.</summary>
    public static T? TryRead<T>(string word)
        where T : struct, Enum
    {
        foreach (T value in Enum.GetValues<T>())
        {
            if (Write(value).Equals(word, StringComparison.OrdinalIgnoreCase))
            {
                return value;
            }
        }
        return null;
    }
}
