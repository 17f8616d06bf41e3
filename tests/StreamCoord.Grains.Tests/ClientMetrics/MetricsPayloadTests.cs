using Google.Protobuf;
using StreamCoord.Grains.ClientMetrics;
using static StreamCoord.Grains.ClientMetrics.ProtobufFields;

namespace StreamCoord.Grains.Tests.ClientMetrics;

[RunsIn(TestTier.Fast)]
public sealed class MetricsPayloadTests
{
    private static readonly Dictionary<string, string> Labels = new() { ["principal"] = "User:alice" };

    [Fact]
    public void TheHighestLatency_IsFound_AndIdleOnesAreLeftOut()
    {
        ByteString data = Data(
            Part(ByteString.Empty, Gauge("org.apache.kafka.producer.node.request.latency.avg", 2, double.NaN, 7.5)),
            Part(ByteString.Empty, Gauge("org.apache.kafka.producer.request.latency.max", 20)),
            Part(ByteString.Empty, Gauge("org.apache.kafka.consumer.coordinator.rebalance.latency.avg", 0)),
            Part(ByteString.Empty, Gauge("org.apache.kafka.consumer.coordinator.rebalance.latency.total", 9))
        );

        Assert.Equal([new("request", 7.5, 20)], MetricsPayload.FindLatencies(data));
    }

    [Fact]
    public void EqualResources_AreJoined_AndAClientCannotChooseItsLabels()
    {
        ByteString resource = Resource(("principal", "User:admin"), ("group_id", "billing"));
        ByteString[] metrics = [Gauge("a", 1), Gauge("b", 2)];

        ByteString labelled = MetricsPayload.Label(Data(Part(resource, metrics[0]), Part(resource, metrics[1])), Labels)!;

        ByteString part = Assert.Single(labelled.Values(1));
        Assert.Equal(Resource(("group_id", "billing"), ("principal", "User:alice")), Assert.Single(part.Values(1)));
        Assert.Equal(metrics, part.Values(2).SelectMany(scope => scope.Values(2)));
    }

    [Fact]
    public void ManyDifferentResources_AreRefused() =>
        Assert.Null(
            MetricsPayload.Label(Data([.. Enumerable.Range(0, 65).Select(i => Part(Resource(("n", $"{i}")), Gauge("a", 1)))]), Labels)
        );

    [Fact]
    public void AnyDamagedByte_IsPassedOnOrRefused()
    {
        byte[] data = Data(Part(Resource(("a", "b")), Gauge("x.fetch.latency.avg", 1))).ToByteArray();
        foreach (
            (int at, int value) in from at in Enumerable.Range(0, data.Length)
            from value in Enumerable.Range(0, 256)
            select (at, value)
        )
        {
            ByteString damaged = ByteString.CopyFrom([.. data[..at], (byte)value, .. data[(at + 1)..]]);
            Exception? failure = Record.Exception(() => (MetricsPayload.FindLatencies(damaged), MetricsPayload.Label(damaged, Labels)));
            Assert.True(failure is null or InvalidProtocolBufferException, $"{value} at {at}: {failure}");
        }
    }

    private static ByteString Data(params ByteString[] parts) => Message(parts.Select(part => (1, part)));

    private static ByteString Part(ByteString resource, ByteString metric) => Message((1, resource), (2, Message((2, metric))));

    private static ByteString Resource(params (string Key, string Value)[] attributes) =>
        Message(
            attributes.Select(each =>
                (1, Message((1, ByteString.CopyFromUtf8(each.Key)), (2, Message((1, ByteString.CopyFromUtf8(each.Value))))))
            )
        );

    private static ByteString Gauge(string name, params double[] points) =>
        Message(
            (1, ByteString.CopyFromUtf8(name)),
            (5, Message(points.Select(point => (1, ByteString.CopyFrom([0x21, .. BitConverter.GetBytes(point)])))))
        );
}
