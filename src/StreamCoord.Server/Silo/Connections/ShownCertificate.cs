namespace StreamCoord.Silo.Connections;

/// <summary>The certificate that this silo presented on a connection. It may have been rotated since. Immutable.</summary>
/// <param name="Bytes">The raw certificate.</param>
internal sealed record ShownCertificate(byte[] Bytes);
