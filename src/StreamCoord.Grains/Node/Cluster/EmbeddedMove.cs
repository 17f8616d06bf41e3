using StreamCoord.Grains.Storage;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Cluster;

/// <summary>An alias of <see cref="SqliteToPostgresMigration"/>.</summary>
[Obsolete("Use SqliteToPostgresMigration.")]
public sealed class EmbeddedMove(string path, Database server)
{
    /// <inheritdoc cref="SqliteToPostgresMigration.MovedSuffix"/>
    public const string MovedSuffix = SqliteToPostgresMigration.MovedSuffix;

    /// <inheritdoc cref="SqliteToPostgresMigration.RunAsync"/>
    public Task<int?> RunAsync(string clusterId, ReplicaId replica) =>
        new SqliteToPostgresMigration(path, server).RunAsync(clusterId, replica);
}
