using StreamCoord.Gateway.ZooKeeper.Tests.Client;
using StreamCoord.Protocol.ZooKeeper;
using StreamCoord.Protocol.ZooKeeper.Messages;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.ZooKeeper.Tests;

/// <summary>A stopping silo replies to accepted requests, and sessions survive the restart.</summary>
[RunsIn(TestTier.Gate)]
public sealed class StopTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact, RunsIn(TestTier.Soak)]
    public async Task AStop_AnswersWhatWasBegun_AndTheSessionIsThereAfterTheStart()
    {
        ConnectResponse session;
        await using (SiloProcess first = await SiloProcess.StartAsync(_directory.Path))
        {
            await using ZooKeeperClient client = await ZooKeeperClient.DialAsync(first.ZooKeeper);
            session = await client.ConnectAsync(30_000);
            await client.CreateAsync("/here", CreateMode.Ephemeral);
            for (int i = 0; i < 100; i++)
            {
                await client.SendAsync(OpCode.SetData, new SetDataRequest("/here", new byte[] { 1 }, -1), 1_000 + i);
            }
            await client.ReceiveAsync();
            Task<int> stopping = first.StopAsync();
            // Accepted requests get replies in order. The others get none.
            int answered = 1;
            try
            {
                for (; ; answered++)
                {
                    Assert.Equal(
                        (1_000 + answered, ZNodeError.Ok),
                        (await client.ReceiveAsync()) switch
                        {
                            var one => (one.Header.Xid, one.Error),
                        }
                    );
                }
            }
            catch (IOException)
            {
                // The connection closed.
            }
            Assert.Equal(0, await stopping);
        }

        await using SiloProcess second = await SiloProcess.StartAsync(_directory.Path);
        await using ZooKeeperClient again = await ZooKeeperClient.DialAsync(second.ZooKeeper);
        ConnectResponse resumed = await again.ConnectAsync(30_000, session);

        Assert.Equal((session.Session, 30_000), (resumed.Session, resumed.TimeoutMs));
        Assert.Equal(session.Session, (await again.ExistsAsync("/here")).Body<ExistsResponse>().Stat.EphemeralOwner);
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task AClientThatDoesNotRead_IsClosed_AndTheStopSucceeds()
    {
        await using SiloProcess silo = await SiloProcess.StartAsync(_directory.Path);
        await using ZooKeeperClient client = await RequestLargeRepliesAsync(silo, count: 200);

        Assert.Equal(0, await silo.StopAsync());

        Assert.Contains("the client does not read its replies", silo.Output, StringComparison.Ordinal);
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task RequestsAfterTheEndOfASession_CostNoEarlierReply()
    {
        const int Count = 10;
        await using SiloProcess silo = await SiloProcess.StartAsync(_directory.Path);
        await using ZooKeeperClient client = await RequestLargeRepliesAsync(silo, Count);
        await using ZooKeeperClient other = await ZooKeeperClient.DialAsync(silo.ZooKeeper);
        await other.ConnectAsync(30_000);
        await client.SendAsync(OpCode.CloseSession, default(EmptyRecord));
        await Poll.UntilAsync(async () => (await other.ExistsAsync("/large")).Error == ZNodeError.NoNode);

        await client.SendAsync(OpCode.Ping, default(EmptyRecord), Xids.Ping);

        for (int left = Count; left > 0; left--)
        {
            Assert.Equal(ZNodeError.Ok, (await client.ReceiveAsync()).Error);
        }
    }

    // Reads only the first reply.
    private static async Task<ZooKeeperClient> RequestLargeRepliesAsync(SiloProcess silo, int count)
    {
        ZooKeeperClient client = await ZooKeeperClient.DialAsync(silo.ZooKeeper);
        await client.ConnectAsync(30_000);
        await client.CreateAsync("/large", CreateMode.Ephemeral, new byte[1_000_000]);
        for (int sent = 0; sent < count; sent++)
        {
            await client.SendAsync(OpCode.GetData, new GetDataRequest("/large", false));
        }
        await client.ReceiveAsync();
        return client;
    }
}
