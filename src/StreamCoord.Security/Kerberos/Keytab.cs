using System.Buffers.Binary;
using System.Text;
using StreamCoord.Mirrors;

namespace StreamCoord.Security;

/// <summary>The content of a keytab file in MIT's format, version 2, whose lengths have been checked. Immutable.</summary>
public sealed class Keytab
{
    private const int PrincipalsShownMax = 5;

    // The kind of name, the time of the entry, the key's version and its cipher.
    private const int BytesBeforeKey = 4 + 4 + 1 + 2;

    private readonly string[] _principals;

    private Keytab(ReadOnlyMemory<byte> content, string[] principals) => (Content, _principals) = (content, principals);

    /// <summary>The file's bytes, which are secret.</summary>
    public ReadOnlyMemory<byte> Content { get; }

    /// <summary>Reads a keytab from Base64.</summary>
    /// <exception cref="FormatException">It is too large, has no keys, or is no keytab. The message says what to do.</exception>
    public static Keytab Parse(string base64)
    {
        if (base64.Length == 0)
        {
            throw new FormatException(
                "The keytab is missing or empty. Give one of at most 64 KiB, with the keys of the client's principal."
            );
        }
        byte[] buffer = new byte[Math.Min(base64.Length, MirrorKerberos.KeytabBytesMax)];
        return Convert.TryFromBase64String(base64, buffer, out int length) ? Read(buffer.AsMemory(0, length)) : throw Malformed();
    }

    /// <summary>Reads the bytes of a keytab, and keeps them.</summary>
    /// <exception cref="FormatException">It has no keys, or is no keytab.</exception>
    public static Keytab Read(Memory<byte> content)
    {
        if (content.Span is not [5, 2, .. var rest])
        {
            throw Malformed();
        }
        List<string> principals = [];
        // A negative size marks a deleted entry, and 0 the end.
        while (!rest.IsEmpty && BinaryPrimitives.ReadInt32BigEndian(Take(ref rest, sizeof(int))) is not 0 and var size)
        {
            Span<byte> entry = Take(ref rest, Math.Abs((long)size));
            if (size > 0)
            {
                principals.Add(ReadPrincipal(entry));
            }
        }
        return principals is []
            ? throw new FormatException("The keytab has no keys. Add those of the client's principal.")
            : new Keytab(content, [.. principals.Distinct()]);
    }

    /// <summary>Whether it has a key of a service, such as kafka, on any host.</summary>
    public bool HasService(string service) => _principals.Any(each => KerberosName.TryParse(each)?.Primary == service);

    /// <summary>Returns the full name of a principal, whose realm may be left out. Without a name, returns the only principal.</summary>
    /// <exception cref="FormatException">Not exactly one principal matches.</exception>
    public string Choose(string? name)
    {
        string[] found =
        [
            .. _principals.Where(each => name is null || each == name || each.StartsWith($"{name}@", StringComparison.Ordinal)),
        ];
        return found is [var only]
            ? only
            : throw new FormatException(
                (found is [] ? "The keytab has no keys of that principal." : "The keytab has several principals.")
                    + $" Name one of these: {string.Join(", ", _principals.Take(PrincipalsShownMax))}"
                    + (_principals.Length > PrincipalsShownMax ? ", and others." : ".")
            );
    }

    private static string ReadPrincipal(Span<byte> entry)
    {
        int count = ReadLength(ref entry);
        string realm = ReadName(ref entry);
        List<string> components = [];
        while (components.Count < count)
        {
            components.Add(ReadName(ref entry));
        }
        Take(ref entry, BytesBeforeKey);
        return count > 0 && ReadLength(ref entry) is > 0 and var keyBytes && keyBytes <= entry.Length
            ? $"{string.Join('/', components)}@{realm}"
            : throw Malformed();
    }

    // Escapes the separators, as the text form of a principal does.
    private static string ReadName(ref Span<byte> rest)
    {
        int length = ReadLength(ref rest);
        string name = Encoding.UTF8.GetString(Take(ref rest, length));
        return name.Length == 0 || name.Any(char.IsControl)
            ? throw Malformed()
            : string.Concat(name.Select(each => each is '/' or '@' or '\\' ? $"\\{each}" : $"{each}"));
    }

    private static int ReadLength(ref Span<byte> rest) => BinaryPrimitives.ReadUInt16BigEndian(Take(ref rest, sizeof(ushort)));

    private static Span<byte> Take(ref Span<byte> rest, long count)
    {
        Span<byte> taken = count <= rest.Length ? rest[..(int)count] : throw Malformed();
        rest = rest[taken.Length..];
        return taken;
    }

    private static FormatException Malformed() =>
        new("The keytab is damaged, exceeds 64 KiB, or is another kind of file. Give a file of ktutil or ktpass; over HTTP, in Base64.");
}
