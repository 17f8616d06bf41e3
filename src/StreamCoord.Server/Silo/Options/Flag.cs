namespace StreamCoord.Silo.Options;

/// <summary>A short command-line name for a common option.</summary>
/// <param name="Name">The flag, with its dashes.</param>
/// <param name="Value">The placeholder for its value in the help.</param>
/// <param name="Key">The configuration key that it sets.</param>
/// <param name="Description">Its line in the help.</param>
internal sealed record Flag(string Name, string Value, string Key, string Description)
{
    /// <summary>The key of <c>--config</c>. It is read only from the command line.</summary>
    public const string ConfigKey = "ConfigFile";

    private const string Endpoint = "[ip:]port";

    public static IReadOnlyList<Flag> All { get; } =
    [
        new("--data", "directory", "StreamCoord:DataDirectory", "The data directory. Default: ./data."),
        new("--node", "id", "StreamCoord:NodeId", "This silo's node id. Default: 1."),
        new("--cluster", "hosts", "StreamCoord:Cluster:Nodes", "The silos of a cluster, as host1,host2,host3. Default: run alone."),
        new("--move-to", "store", "StreamCoord:Cluster:MoveTo", "Move the cluster's state to 'quorum' or 'postgresql'."),
        new("--kafka", Endpoint, "StreamCoord:Kafka:Endpoint", "The Kafka listener. Default: 9092. Port 0 selects a free one."),
        new("--zookeeper", Endpoint, "StreamCoord:ZooKeeper:Endpoint", "The ZooKeeper listener. Default: 2181."),
        new("--http", Endpoint, "StreamCoord:Http:Endpoint", "The HTTP listener. Default: 8080."),
        new("--tier", "location", "StreamCoord:Tier:Location", "A directory, s3:// or azure:// location for tiered topics. Default: none."),
        new("--secure", "", "StreamCoord:Security:Enabled", "Require TLS, logins and ACLs. Outside loopback, give this or --secure=false."),
        new("--secrets", "directory", "StreamCoord:Security:Directory", "The files of 'security init'. Default: security in --data."),
        new("--config", "file", ConfigKey, "A JSON configuration file. Default: ./appsettings.json and ./streamcoord.json."),
    ];

    /// <summary>
    /// Converts the flag's value to that of its option. A port alone means the loopback address; with <c>--cluster</c>,
    /// <see cref="ClusterDefaults"/> adds the address.
    /// </summary>
    public string Expand(string value, bool isInCluster) =>
        Value == Endpoint && value.All(char.IsAsciiDigit) ? $"{(isInCluster ? "" : "127.0.0.1")}:{value}" : value;
}
