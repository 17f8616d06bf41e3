using StreamCoord.Gateway.ZooKeeper.Commands;
using StreamCoord.Gateway.ZooKeeper.Dispatch;
using StreamCoord.Gateway.ZooKeeper.Sessions;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.ZooKeeper.Connections;

/// <summary>The services shared by all connections. Immutable.</summary>
/// <param name="Coordination">The tree.</param>
/// <param name="Operations">The operation handlers.</param>
/// <param name="Sessions">Maps sessions to connections.</param>
/// <param name="Commands">Runs the four-letter words.</param>
/// <param name="Cluster">Provides the silo's node id.</param>
/// <param name="Options">Limits and timeouts.</param>
/// <param name="Time">The clock.</param>
/// <param name="Large">Memory accounting for large messages.</param>
/// <param name="Logins">Null unless clients must log in.</param>
internal sealed record ZooKeeperServices(
    ICoordination Coordination,
    OperationTable Operations,
    SessionConnections Sessions,
    ServerCommandTable Commands,
    ClusterIdentity Cluster,
    ZooKeeperGatewayOptions Options,
    TimeProvider Time,
    LargeMessages Large,
    UserLogins? Logins = null
);
