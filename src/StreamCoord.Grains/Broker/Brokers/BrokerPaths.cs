namespace StreamCoord.Grains.Brokers;

/// <summary>Kafka's znode paths for brokers, the controller and the cluster id.</summary>
internal static class BrokerPaths
{
    public const string Ids = "/brokers/ids";
    public const string Controller = "/controller";
    public const string ControllerEpoch = "/controller_epoch";
    public const string ClusterId = "/cluster/id";

    /// <summary>The parent of the subscriptions to client metrics.</summary>
    public const string Subscriptions = "/streamcoord/client-metrics";

    /// <summary>The path of a running broker's ephemeral znode.</summary>
    public static string Of(NodeId node) => $"{Ids}/{node}";
}
