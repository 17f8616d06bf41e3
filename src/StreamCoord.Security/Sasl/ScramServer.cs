using System.Text;

namespace StreamCoord.Security;

/// <summary>
/// The server side of one SCRAM exchange (RFC 5802, RFC 7677), without channel binding. Handles the client-first message, then the
/// client-final message. Reports a user only after verifying the proof. Single use; not thread-safe.
/// </summary>
/// <param name="find">
/// Finds the credential for a prepared user name (RFC 4013). Returns a decoy for unknown users, to prevent user enumeration.
/// </param>
/// <param name="serverNonce">A unique random string of printable characters, without commas.</param>
public sealed class ScramServer(Func<string, ScramCredential> find, string serverNonce)
{
    private const int ClientNonceCharsMax = 1_024;

    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    private ScramCredential? _credential;
    private string _header = "";
    private string _nonce = "";
    private string _conversation = "";
    private string _user = "";

    /// <summary>The authenticated user; null until authentication succeeds.</summary>
    public string? User { get; private set; }

    /// <summary>Whether the user name is the id of a delegation token. The client's first message must agree.</summary>
    public bool ExpectsToken { get; init; }

    /// <summary>Returns the id of the delegation token that a client's first message names, or null if it names a user.</summary>
    /// <exception cref="SaslException">The message is malformed.</exception>
    public static string? FindTokenId(ReadOnlySpan<byte> first) =>
        Decode(first).Split(',') is var parts && NamesToken(parts) ? Name(parts[2], "n=") : null;

    /// <summary>Answers the client's next message.</summary>
    /// <exception cref="SaslException">The message is malformed or the proof is wrong. The exchange cannot continue.</exception>
    public byte[] Answer(ReadOnlySpan<byte> message)
    {
        string text = Decode(message);
        return Encoding.UTF8.GetBytes(
            _credential is null ? Begin(text)
            : User is null ? Finish(text)
            : throw new SaslException("The SCRAM exchange is already complete.")
        );
    }

    private static bool NamesToken(string[] parts) => parts.Skip(4).Contains("tokenauth=true", StringComparer.OrdinalIgnoreCase);

    private static string Decode(ReadOnlySpan<byte> message)
    {
        try
        {
            return StrictUtf8.GetString(message);
        }
        catch (DecoderFallbackException)
        {
            throw new SaslException("The SCRAM message is not valid UTF-8.");
        }
    }

    // n,[a=authorization id],n=user,r=nonce[,extensions]
    private string Begin(string message)
    {
        string[] parts = message.Split(',');
        if (parts.Length < 4 || parts[0] is not ("n" or "y"))
        {
            throw new SaslException(
                parts[0].StartsWith("p=", StringComparison.Ordinal)
                    ? "Channel binding is not supported."
                    : "The first SCRAM message is malformed."
            );
        }
        _user = Name(parts[2], "n=");
        if (parts[1].Length > 0 && Name(parts[1], "a=") != _user)
        {
            throw new SaslException("The authorization id must match the user name.");
        }
        if (parts[3].Length is <= 2 or > ClientNonceCharsMax || !parts[3].StartsWith("r=", StringComparison.Ordinal))
        {
            throw new SaslException("The first SCRAM message has no valid nonce.");
        }
        if (NamesToken(parts) != ExpectsToken)
        {
            throw new SaslException(ExpectsToken ? "The login needs tokenauth=true." : "Delegation tokens are not accepted here.");
        }
        _header = $"{parts[0]},{parts[1]},";
        _nonce = parts[3][2..] + serverNonce;
        _credential = find(_user);
        string answer = string.Create(
            System.Globalization.CultureInfo.InvariantCulture,
            $"r={_nonce},s={Convert.ToBase64String(_credential.Salt.Span)},i={_credential.Iterations}"
        );
        _conversation = $"{string.Join(',', parts.Skip(2))},{answer}";
        return answer;
    }

    // c=header in base64,r=both nonces[,extensions],p=proof
    private string Finish(string message)
    {
        int proofAt = message.LastIndexOf(",p=", StringComparison.Ordinal);
        string[] parts = proofAt < 0 ? [] : message[..proofAt].Split(',');
        // librdkafka before 2.6.1 prepends its nonce to the combined nonce (librdkafka PR 4895), and Kafka brokers accept that. It is
        // enough that the proof covers the server nonce.
        bool isOfConversation =
            parts.Length >= 2
            && parts[0] == $"c={Convert.ToBase64String(Encoding.UTF8.GetBytes(_header))}"
            && parts[1].StartsWith("r=", StringComparison.Ordinal)
            && parts[1].EndsWith(_nonce, StringComparison.Ordinal);
        byte[] proof = new byte[message.Length];
        if (!isOfConversation || !Convert.TryFromBase64String(message[(proofAt + 3)..], proof, out int proofBytes))
        {
            throw new SaslException("The final SCRAM message is malformed or belongs to another exchange.");
        }
        byte[] conversation = Encoding.UTF8.GetBytes($"{_conversation},{message[..proofAt]}");
        if (!_credential!.VerifyProof(proof.AsSpan(0, proofBytes), conversation))
        {
            throw new SaslException(
                ExpectsToken
                    ? "The delegation token does not exist, or its password is wrong. Create a new token."
                    : "The user or the password is wrong."
            );
        }
        User = _user;
        return $"v={Convert.ToBase64String(_credential.Sign(conversation))}";
    }

    private static string Name(string part, string prefix)
    {
        string text = part.StartsWith(prefix, StringComparison.Ordinal) ? part[prefix.Length..] : "";
        string name = text.Replace("=2C", ",", StringComparison.Ordinal).Replace("=3D", "=", StringComparison.Ordinal);
        bool isEscapedRight = text.Count(c => c == '=') == Count(text, "=2C") + Count(text, "=3D");
        return isEscapedRight && SaslPrep.TryPrepare(name) is { Length: > 0 } prepared
            ? prepared
            : throw new SaslException("The first SCRAM message has no valid user name.");
    }

    private static int Count(string text, string part) =>
        (text.Length - text.Replace(part, "", StringComparison.Ordinal).Length) / part.Length;
}
