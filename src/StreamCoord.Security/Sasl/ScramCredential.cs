using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace StreamCoord.Security;

/// <summary>
/// The stored form of a password for one SCRAM mechanism (RFC 5802). It can verify a proof but not create one. Immutable; <c>ToString</c>
/// reveals no secret.
/// </summary>
public sealed class ScramCredential
{
    /// <summary>The minimum iteration count (RFC 7677).</summary>
    public const int IterationsMin = 4_096;

    /// <summary>The maximum iteration count, as in Kafka. Limits the CPU time that a login attempt can consume.</summary>
    public const int IterationsMax = 16_384;

    private const int SaltBytesMax = 1_024;

    private ScramCredential(SaslMechanism mechanism, byte[] salt, byte[] storedKey, byte[] serverKey, int iterations) =>
        (Mechanism, Salt, StoredKey, ServerKey, Iterations) = (mechanism, salt, storedKey, serverKey, iterations);

    /// <summary>The mechanism.</summary>
    public SaslMechanism Mechanism { get; }

    /// <summary>The iteration count of the password hash.</summary>
    public int Iterations { get; }

    /// <summary>The salt, which is sent to clients.</summary>
    public ReadOnlyMemory<byte> Salt { get; }

    internal ReadOnlyMemory<byte> StoredKey { get; }

    internal ReadOnlyMemory<byte> ServerKey { get; }

    /// <summary>Derives a credential from a password.</summary>
    public static ScramCredential FromPassword(SaslMechanism mechanism, string password, byte[] salt, int iterations) =>
        FromSaltedPassword(mechanism, salt, Hash(mechanism, password, salt, iterations), iterations);

    /// <summary>Derives a credential from the salted password that admin clients send.</summary>
    public static ScramCredential FromSaltedPassword(SaslMechanism mechanism, byte[] salt, byte[] saltedPassword, int iterations) =>
        new(
            mechanism,
            salt,
            Digest(mechanism, Hmac(mechanism, saltedPassword, "Client Key"u8)),
            Hmac(mechanism, saltedPassword, "Server Key"u8),
            iterations
        );

    /// <summary>Creates a decoy that matches no password and is stable for a name, so that unknown users look like existing ones.</summary>
    /// <param name="mechanism">The mechanism.</param>
    /// <param name="user">The name.</param>
    /// <param name="secret">A secret key.</param>
    public static ScramCredential Decoy(SaslMechanism mechanism, string user, byte[] secret)
    {
        const int DecoySaltBytes = 20;
        byte[] salt = Hmac(SaslMechanism.ScramSha512, secret, Encoding.UTF8.GetBytes(user));
        return FromSaltedPassword(mechanism, salt[..DecoySaltBytes], salt[DecoySaltBytes..], IterationsMin);
    }

    /// <summary>
    /// Parses Kafka's storage format, <c>salt=…,stored_key=…,server_key=…,iterations=…</c>; returns null for invalid text.
    /// </summary>
    public static ScramCredential? TryParse(SaslMechanism mechanism, string text)
    {
        Dictionary<string, string> parts = [];
        foreach (string part in text.Split(','))
        {
            int equals = part.IndexOf('=', StringComparison.Ordinal);
            if (equals < 0 || !parts.TryAdd(part[..equals], part[(equals + 1)..]))
            {
                return null;
            }
        }
        int size = DigestBytes(mechanism);
        return
            Bytes("salt") is { Length: > 0 and <= SaltBytesMax } salt
            && Bytes("stored_key") is { } stored
            && stored.Length == size
            && Bytes("server_key") is { } server
            && server.Length == size
            && int.TryParse(parts.GetValueOrDefault("iterations"), NumberStyles.None, CultureInfo.InvariantCulture, out int iterations)
            && iterations is >= IterationsMin and <= IterationsMax
            ? new ScramCredential(mechanism, salt, stored, server, iterations)
            : null;

        byte[]? Bytes(string name)
        {
            byte[] bytes = new byte[text.Length];
            return parts.TryGetValue(name, out string? value) && Convert.TryFromBase64String(value, bytes, out int count)
                ? bytes[..count]
                : null;
        }
    }

    /// <summary>Returns the credential in Kafka's storage format.</summary>
    public string Write() =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"salt={Convert.ToBase64String(Salt.Span)},stored_key={Convert.ToBase64String(StoredKey.Span)},"
                + $"server_key={Convert.ToBase64String(ServerKey.Span)},iterations={Iterations}"
        );

    /// <summary>Verifies a password, using a constant-time comparison.</summary>
    /// <remarks>A stored credential may have been derived from the password's SASLprep form, so that form is tried too.</remarks>
    public bool Verify(string password) =>
        SaslPrep.TryPrepare(password) is { } prepared && (IsDerivedFrom(password) || (prepared != password && IsDerivedFrom(prepared)));

    /// <summary>Verifies the client's proof over the exchanged messages.</summary>
    internal bool VerifyProof(ReadOnlySpan<byte> proof, ReadOnlySpan<byte> conversation)
    {
        byte[] signature = Hmac(Mechanism, StoredKey.Span, conversation);
        if (proof.Length != signature.Length)
        {
            return false;
        }
        for (int i = 0; i < signature.Length; i++)
        {
            signature[i] ^= proof[i];
        }
        return CryptographicOperations.FixedTimeEquals(Digest(Mechanism, signature), StoredKey.Span);
    }

    /// <summary>Computes the server signature, which authenticates the server to the client.</summary>
    internal byte[] Sign(ReadOnlySpan<byte> conversation) => Hmac(Mechanism, ServerKey.Span, conversation);

    /// <summary>The hash length in bytes.</summary>
    public static int DigestBytes(SaslMechanism mechanism) =>
        mechanism == SaslMechanism.ScramSha256 ? SHA256.HashSizeInBytes : SHA512.HashSizeInBytes;

    // RFC 5802 applies SASLprep first. Kafka's brokers, its Java client and librdkafka hash the password as it is.
    internal static byte[] Hash(SaslMechanism mechanism, string password, byte[] salt, int iterations) =>
        Rfc2898DeriveBytes.Pbkdf2(
            Encoding.UTF8.GetBytes(password),
            salt,
            iterations,
            mechanism == SaslMechanism.ScramSha256 ? HashAlgorithmName.SHA256 : HashAlgorithmName.SHA512,
            DigestBytes(mechanism)
        );

    internal static byte[] Hmac(SaslMechanism mechanism, ReadOnlySpan<byte> key, ReadOnlySpan<byte> data) =>
        mechanism == SaslMechanism.ScramSha256 ? HMACSHA256.HashData(key, data) : HMACSHA512.HashData(key, data);

    private bool IsDerivedFrom(string password)
    {
        byte[] salted = Hash(Mechanism, password, Salt.ToArray(), Iterations);
        return CryptographicOperations.FixedTimeEquals(Digest(Mechanism, Hmac(Mechanism, salted, "Client Key"u8)), StoredKey.Span);
    }

    private static byte[] Digest(SaslMechanism mechanism, ReadOnlySpan<byte> data) =>
        mechanism == SaslMechanism.ScramSha256 ? SHA256.HashData(data) : SHA512.HashData(data);
}
