using StreamCoord.Brokers;
using StreamCoord.Gateway.Kafka.Leading;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Kafka.Tests.Leading;

/// <summary>Tests which brokers and addresses the clients of a listener get.</summary>
public sealed class ListenerBrokersTests
{
    [Fact]
    public void ABrokerThatLacksTheListener_IsLeftOut_AndSoAreItsLeaders()
    {
        var outside = new ListenerBrokers(new Cluster(Broker(1, "INSIDE", "OUTSIDE"), Broker(2, "INSIDE")), "OUTSIDE");
        NodeId[] replicas = [new(2), new(1)];

        PartitionView view = PartitionView.Through(new PartitionAssignment(0, replicas[0], replicas, replicas), outside);

        Assert.Equal(["OUTSIDE1"], outside.Listed.Select(broker => broker.Host));
        Assert.Null(outside.Controller);
        Assert.Equal((ErrorCode.ListenerNotFound, PartitionView.NoLeader), (view.Error, view.LeaderId));
        Assert.Equal([2], view.Offline);
    }

    [Fact]
    public void SilosWithOneListener_ListEachOther_WhileTheirSecurityDiffers()
    {
        var plain = new ListenerBrokers(new Cluster(Broker(1, "PLAINTEXT"), Broker(2, "SASL_SSL")), "PLAINTEXT");

        Assert.Equal(["PLAINTEXT1", "SASL_SSL2"], plain.Listed.Select(broker => broker.Host));
    }

    private static LiveBroker Broker(int node, params string[] listeners) =>
        new(new(node), $"{listeners[0]}{node}", 9092, null, null)
        {
            Addresses = [.. listeners.Select(name => new BrokerAddress(name, $"{name}{node}", 9092))],
        };

    private sealed class Cluster(params LiveBroker[] brokers) : IBrokers
    {
        public IReadOnlyList<LiveBroker> Alive => brokers;

        public NodeId? Controller => brokers[^1].NodeId;

        public LiveBroker? Find(NodeId node) => Array.Find(brokers, broker => broker.NodeId == node);
    }
}
