namespace StreamCoord.Protocol.ZooKeeper.Client;

/// <summary>A <see cref="ZooKeeperConnection"/> could not be opened, or can no longer be used.</summary>
public sealed class ZooKeeperClientException(bool isUnreachable, string message) : Exception(message)
{
    /// <summary>True if another server or attempt may succeed; false if the server refused the client or is no ZooKeeper.</summary>
    public bool IsUnreachable => isUnreachable;
}
