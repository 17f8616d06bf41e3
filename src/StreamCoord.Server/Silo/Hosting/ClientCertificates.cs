namespace StreamCoord.Silo.Hosting;

/// <summary>Whether clients present a certificate when they connect (Kafka's <c>ssl.client.auth</c>).</summary>
internal enum ClientCertificates
{
    /// <summary>No certificate is requested.</summary>
    None,

    /// <summary>A certificate is requested but optional.</summary>
    Requested,

    /// <summary>A certificate is required.</summary>
    Required,
}
