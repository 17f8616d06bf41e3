using StreamCoord.Gateway.Kafka.Tests.Client;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Gateway.Kafka.Tests;

/// <summary>Ten thousand idle connections stay open, use little memory and close at shutdown.</summary>
[RunsIn(TestTier.Soak)]
public sealed class IdleConnectionTests
{
    private const int Count = 10_000;
    private const int OpeningAtOnce = 100;

    /// <summary>The allowed memory growth per connection, covering Kestrel's state and uncollected garbage.</summary>
    private const int KilobytesEach = 30;

    [Fact]
    public async Task TenThousand_AreHeld_WhileAnotherClientIsServed()
    {
        using var directory = new TemporaryDirectory();
        await using SiloProcess silo = await SiloProcess.StartAsync(directory.Path);
        await using KafkaClient other = await KafkaClient.ConnectAsync(silo.Kafka);
        await other.CreateTopicAsync("t");
        long before = await silo.ResidentKilobytesAsync();
        KafkaClient[] idle = await OpenAsync(silo);
        try
        {
            for (int i = 0; i < 100; i++)
            {
                Assert.Equal(i, (await other.ProduceAsync(Requests.Produce("t", Requests.Batch("a")))).BaseOffset);
            }
            long grown = await silo.ResidentKilobytesAsync() - before;
            TestContext.Current.TestOutputHelper?.WriteLine($"{grown} kB for {Count} connections");
            Assert.InRange(grown, long.MinValue, Count * KilobytesEach);
            Assert.DoesNotContain(idle, client => client.IsClosed);
            // The idle connections must still work.
            foreach (KafkaClient client in idle.Where((_, i) => i % 100 == 0))
            {
                await GreetAsync(client);
            }

            Assert.Equal(0, await silo.StopAsync());

            Assert.All(await Task.WhenAll(idle.Select(client => client.ReadToEndAsync())), read => Assert.Equal(0, read));
        }
        finally
        {
            foreach (KafkaClient client in idle)
            {
                await client.DisposeAsync();
            }
        }
    }

    private static async Task<KafkaClient[]> OpenAsync(SiloProcess silo)
    {
        var clients = new KafkaClient[Count];
        await Parallel.ForAsync(0, Count, new ParallelOptions { MaxDegreeOfParallelism = OpeningAtOnce }, async (i, _) =>
        {
            clients[i] = await KafkaClient.ConnectAsync(silo.Kafka);
            await GreetAsync(clients[i]);
        });
        return clients;
    }

    private static async Task GreetAsync(KafkaClient client) =>
        Assert.NotEmpty((await client.AskAsync<ApiVersionsRequest, ApiVersionsResponse>(new ApiVersionsRequest(), 0)).ApiKeys);
}
