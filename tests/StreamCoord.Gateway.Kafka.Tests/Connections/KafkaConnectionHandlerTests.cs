using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.Kafka.Connections;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Gateway.Kafka.Tests.Clients;
using StreamCoord.Memory;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Security;

namespace StreamCoord.Gateway.Kafka.Tests.Connections;

public sealed class KafkaConnectionHandlerTests
{
    [Fact]
    public async Task Connection_BeforeUsersAreLoaded_IsClosedUnreadAfterTheAuthenticationLimit()
    {
        var time = new FakeTimeProvider();
        var options = new KafkaGatewayOptions { Security = ListenerSecurity.SaslPlaintext };
        var handler = new KafkaConnectionHandler(
            new ApiTable([]),
            SecurityFakes.Security(options, new MemoryStore { Loaded = new TaskCompletionSource().Task }, time),
            options,
            new RequestMemory(RequestMemory.DefaultBytesMax, RequestMemory.DefaultPatience),
            time,
            NullLogger<KafkaConnectionHandler>.Instance
        );

        // It has no transport, so a read would throw.
        await using var connection = new DefaultConnectionContext();
        Task served = handler.OnConnectedAsync(connection);
        time.Advance(TimeSpan.FromMilliseconds(options.AuthenticateMs - 1));
        Assert.False(served.IsCompleted);
        time.Advance(TimeSpan.FromMilliseconds(1));

        await served.WaitAsync(RealTime.Limit(seconds: 30), TestContext.Current.CancellationToken);
    }
}
