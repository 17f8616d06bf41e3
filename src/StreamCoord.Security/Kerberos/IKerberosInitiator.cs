namespace StreamCoord.Security;

/// <summary>Gets and caches the Kerberos tickets of one client. Thread-safe.</summary>
public interface IKerberosInitiator
{
    /// <summary>Returns the first token of a login at <c>service/host</c>, which asks for no reply. The caller owns the key.</summary>
    /// <exception cref="SaslException">There is no ticket. The message says why.</exception>
    Task<(byte[] Token, IKerberosKey Key)> BeginAsync(string service, string host, CancellationToken stop);

    /// <summary>Frees the cached tickets, so that the next login gets new ones.</summary>
    void Forget();
}

/// <summary>Creates the initiator for a principal of a keytab. Loads nothing and contacts no KDC until its first login.</summary>
public delegate IKerberosInitiator KerberosInitiatorFactory(Keytab keytab, string principal);
