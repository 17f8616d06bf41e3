using StreamCoord.Gateway.Kafka.Tests.Security;
using StreamCoord.Memory;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.TestSupport;

namespace StreamCoord.Gateway.Kafka.Tests.Connections;

public sealed class KafkaConnectionTests
{
    [Fact]
    public async Task ALargeRequestThatClosesTheConnection_ReleasesItsMemory()
    {
        await using var connection = new ConnectionHarness(new KafkaGatewayOptions());
        var unsupported = new SyncGroupRequest { Assignments = [new() { Assignment = new byte[2 * RequestMemory.UncountedBytes] }] };

        await connection.SendAsync(unsupported, 3);
        await connection.Running.WaitAsync(RealTime.Limit(seconds: 30), TestContext.Current.CancellationToken);

        Assert.Equal(0, connection.ReservedBytes);
    }
}
