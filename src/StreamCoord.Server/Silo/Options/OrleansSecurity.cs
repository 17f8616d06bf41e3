namespace StreamCoord.Silo.Options;

/// <summary>The TLS mode of silo and Orleans client connections. The intermediate values allow a migration without downtime.</summary>
internal enum OrleansSecurity
{
    /// <summary>Without TLS.</summary>
    Plaintext,

    /// <summary>Accepts TLS and plaintext; connects to other silos with plaintext.</summary>
    AcceptSsl,

    /// <summary>Accepts TLS and plaintext; connects to other silos with TLS.</summary>
    PreferSsl,

    /// <summary>With TLS only.</summary>
    Ssl,
}
