namespace StreamCoord.Server;

/// <summary>Where clients connect to a silo.</summary>
/// <param name="BootstrapServers">The value for a Kafka client's <c>bootstrap.servers</c>.</param>
/// <param name="ZooKeeperConnectionString">The connect string for a ZooKeeper client.</param>
/// <param name="HttpAddress">The base address of the HTTP API.</param>
public sealed record StreamCoordAddresses(string BootstrapServers, string ZooKeeperConnectionString, Uri HttpAddress);
