using System.Net;
using StreamCoord.Replication;
using StreamCoord.Silo.Options;

namespace StreamCoord.Silo.Hosting;

/// <summary>The silo's log messages.</summary>
internal static partial class SiloLog
{
    [LoggerMessage(
        1001,
        LogLevel.Information,
        "Node {NodeId} of cluster {ClusterId} serves kafka on {Kafka}, zookeeper on {ZooKeeper}, http on {Http}, silos on {Silo}, "
            + "Orleans clients on {Gateway}; its data is in {DataDirectory}."
    )]
    public static partial void Serves(
        this ILogger logger,
        NodeId nodeId,
        string clusterId,
        string kafka,
        string zooKeeper,
        string http,
        IPEndPoint silo,
        IPEndPoint gateway,
        string dataDirectory
    );

    [LoggerMessage(1002, LogLevel.Information, "Stopping: requests in flight will complete first.")]
    public static partial void Stops(this ILogger logger);

    [LoggerMessage(1021, LogLevel.Warning, "Restored topics that still lack replicas will not get them: {Reason}")]
    public static partial void IgnoresManifest(this ILogger logger, string reason);

    [LoggerMessage(1003, LogLevel.Information, "Stopped.")]
    public static partial void Stopped(this ILogger logger);

    [LoggerMessage(
        1005,
        LogLevel.Information,
        "Migrated the database {Path} with {Partitions} partitions to PostgreSQL. This silo is now the first node of a cluster."
    )]
    public static partial void MovedDatabase(this ILogger logger, int partitions, string path);

    [LoggerMessage(
        1007,
        LogLevel.Information,
        "Restored a backup of cluster {ClusterId}. This silo stores and leads its {Partitions} partitions."
    )]
    public static partial void Restored(this ILogger logger, int partitions, string clusterId);

    [LoggerMessage(
        1004,
        LogLevel.Warning,
        "Node {NodeId} started with a new data directory (was {Replaced}, now {Incarnation}). Replicas are being rebuilt; "
            + "partitions without another in-sync replica stay offline until the old directory is restored."
    )]
    public static partial void ReplacesDirectory(this ILogger logger, NodeId nodeId, Incarnation replaced, Incarnation incarnation);

    [LoggerMessage(
        1020,
        LogLevel.Warning,
        "ACLs can be bypassed through {Endpoint} and the other Orleans endpoint: "
            + "StreamCoord:Orleans:Security is {Security}, which accepts connections without TLS. "
            + "Set it to Ssl, or keep the endpoints on a network of silos and trusted apps."
    )]
    public static partial void TrustsNetwork(this ILogger logger, IPEndPoint endpoint, OrleansSecurity security);
}
