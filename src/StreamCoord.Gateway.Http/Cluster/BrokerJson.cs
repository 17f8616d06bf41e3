using System.Text.Json;
using StreamCoord.Brokers;

namespace StreamCoord.Gateway.Http.Cluster;

/// <summary>Writes brokers in the Confluent REST Proxy's format. One instance per request.</summary>
internal sealed class BrokerJson(ConfluentJson json)
{
    private string Brokers => $"{json.Self}/brokers";

    /// <summary>The list of brokers.</summary>
    public void WriteBrokers(Utf8JsonWriter writer, IReadOnlyList<LiveBroker> brokers) =>
        ConfluentJson.WriteList(writer, "KafkaBrokerList", Brokers, () =>
        {
            foreach (LiveBroker broker in brokers)
            {
                WriteBroker(writer, broker);
            }
        });

    /// <summary>A broker.</summary>
    public void WriteBroker(Utf8JsonWriter writer, LiveBroker broker)
    {
        string self = $"{Brokers}/{broker.NodeId}";
        json.WriteStart(writer, "KafkaBroker", self, $"/broker={broker.NodeId}");
        writer.WriteNumber("broker_id", broker.NodeId.Value);
        writer.WriteString("host", broker.Host);
        writer.WriteNumber("port", broker.Port);
        writer.WriteString("rack", broker.Rack);
        ConfluentJson.WriteLink(writer, "configs", $"{self}/configs");
        ConfluentJson.WriteLink(writer, "partition_replicas", $"{self}/partition-replicas");
        writer.WriteEndObject();
    }
}
