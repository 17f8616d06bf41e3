namespace StreamCoord.Grains.Brokers;

/// <summary>Kafka's znode paths for brokers, the controller and the cluster id.</summary>
internal static class BrokerPaths
{
    public const string Ids = "/brokers/ids";
    public const string Controller = "/controller";
    public const string ControllerEpoch = "/controller_epoch";
    public const string ClusterId = "/cluster/id";
    public const string ProducerIdBlock = "/latest_producer_id_block";

    /// <summary>A copy of <see cref="ProducerIdBlock"/> that only the service can write.</summary>
    public const string ProducerIdCopy = "/streamcoord/producer_ids";

    /// <summary>The parent of the subscriptions to client metrics.</summary>
    public const string Subscriptions = "/streamcoord/client-metrics";

    /// <summary>The parent of the watchers that apps have registered through the grain interfaces.</summary>
    public const string Watchers = "/streamcoord/watchers";

    /// <summary>The path of a running broker's ephemeral znode.</summary>
    public static string Of(NodeId node) => $"{Ids}/{node}";
}
