using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;

namespace StreamCoord.Security;

/// <summary>All users who authenticate with a password. Configured users take precedence over stored credentials. Thread-safe.</summary>
/// <param name="configured">Passwords by user (<c>Kafka:SaslUsers</c>).</param>
/// <param name="store">The stored credentials; must already be loaded.</param>
/// <param name="secret">Random bytes that never leave the process.</param>
public sealed class UserDirectory(IReadOnlyDictionary<string, string> configured, ISecurityStore store, byte[] secret)
{
    private const int SaltBytes = 20;

    /// <summary>Verifies access tokens, whose users need no password; null if tokens are not accepted.</summary>
    public ITokenVerifier? Tokens { get; init; }

    /// <summary>Accepts Kerberos tickets; null without a keytab.</summary>
    public KerberosLogins? Kerberos { get; init; }

    /// <summary>The delegation tokens with which Kafka clients can log in; null if there are none.</summary>
    public IDelegationTokens? Delegations { get; init; }

    /// <summary>The key of <see cref="Sign"/> that all silos share. If null, signatures are valid only on this silo.</summary>
    public byte[]? SigningSecret { get; init; }

    private readonly FrozenDictionary<string, string> _configured = configured.ToFrozenDictionary();

    // Caches the SCRAM credentials derived from configured passwords.
    private readonly ConcurrentDictionary<(string User, SaslMechanism Mechanism), ScramCredential> _derived = new();

    // The HMAC of the last verified password for each stored credential. An entry is collected with its credential.
    private readonly ConditionalWeakTable<ScramCredential, byte[]> _verified = [];

    /// <summary>Returns a user's credential. For an unknown user, returns a decoy that matches no password.</summary>
    public ScramCredential Find(SaslMechanism mechanism, string user)
    {
        if (_configured.TryGetValue(user, out string? password))
        {
            return _derived.GetOrAdd((user, mechanism), key =>
                ScramCredential.FromPassword(
                    key.Mechanism,
                    password,
                    HMACSHA256.HashData(secret, Encoding.UTF8.GetBytes(key.User))[..SaltBytes],
                    ScramCredential.IterationsMin
                )
            );
        }
        return store.Current.Users.GetValueOrDefault(user)?.Of(mechanism) ?? ScramCredential.Decoy(mechanism, user, secret);
    }

    /// <summary>Returns the credential of the delegation token with an id. For an unknown token, returns a decoy.</summary>
    public ScramCredential Find(SaslMechanism mechanism, string id, DelegationToken? token) =>
        token?.Credentials.Of(mechanism) ?? ScramCredential.Decoy(mechanism, id, secret);

    /// <summary>Whether a user still exists. For callers that have already authenticated as that user.</summary>
    public bool Has(string user) => _configured.ContainsKey(user) || store.Current.Users.ContainsKey(user);

    /// <summary>The users whose passwords are in the silo's options.</summary>
    public IEnumerable<string> Configured => _configured.Keys;

    /// <summary>Whether a user's password is in the silo's options, where it cannot be deleted.</summary>
    public bool IsConfigured(string user) => _configured.ContainsKey(user);

    /// <summary>Returns a check of whether a user who is logging in with a password still exists, and has not been replaced.</summary>
    public Func<bool> Follow(string user)
    {
        long incarnation = store.Current.Incarnations.GetValueOrDefault(user);
        return IsConfigured(user)
            ? () => true
            : () => store.Current is var now && now.Users.ContainsKey(user) && now.Incarnations.GetValueOrDefault(user) == incarnation;
    }

    /// <summary>Verifies a password. An unknown user takes as long to reject as a configured or stored one.</summary>
    public bool Verify(string user, string password)
    {
        byte[] fingerprint = Fingerprint(password);
        if (_configured.TryGetValue(user, out string? own) && CryptographicOperations.FixedTimeEquals(Fingerprint(own), fingerprint))
        {
            return true;
        }
        // A configured user with a wrong password is checked against the decoy, like an unknown user.
        UserCredentials? stored = own is null ? store.Current.Users.GetValueOrDefault(user) : null;
        ScramCredential credential = stored?.Of(SaslMechanism.Plain) ?? ScramCredential.Decoy(SaslMechanism.ScramSha256, user, secret);
        // Cache successes, so that a client that sends its password with every request pays for the key derivation only once.
        if (_verified.TryGetValue(credential, out byte[]? known) && CryptographicOperations.FixedTimeEquals(known, fingerprint))
        {
            return true;
        }
        bool isRight = credential.Verify(password) && stored is not null;
        if (isRight)
        {
            _verified.AddOrUpdate(credential, fingerprint);
        }
        return isRight;
    }

    /// <summary>Whether a user has a password, which <see cref="Sign"/> needs.</summary>
    public bool HasPassword(string user) => FindCredential(user) is not null;

    /// <summary>Signs a message for a user. The signature changes with the user's password.</summary>
    public byte[] Sign(string user, string message)
    {
        string? credential = FindCredential(user);
        // An unknown user gets a random key, so no signature is ever valid.
        byte[] key = credential is null
            ? RandomNumberGenerator.GetBytes(SaltBytes)
            : HMACSHA256.HashData(SigningSecret ?? secret, Encoding.UTF8.GetBytes(credential));
        return HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(message));
    }

    /// <summary>Signs a message about a user without a password. No password gives its key, because the label is not UTF-8.</summary>
    public byte[] SignForProvider(string message) =>
        HMACSHA256.HashData(HMACSHA256.HashData(SigningSecret ?? secret, (byte[])[byte.MaxValue]), Encoding.UTF8.GetBytes(message));

    private string? FindCredential(string user) =>
        _configured.GetValueOrDefault(user) ?? store.Current.Users.GetValueOrDefault(user)?.Of(SaslMechanism.Plain)?.Write();

    private byte[] Fingerprint(string password) => HMACSHA256.HashData(secret, Encoding.UTF8.GetBytes(password));
}
