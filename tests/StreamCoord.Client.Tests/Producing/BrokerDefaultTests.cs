using Microsoft.Extensions.Hosting;
using StreamCoord.Client.Tests.Clusters;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.InProcess;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Client.Tests.Producing;

public sealed class BrokerDefaultTests
{
    [Theory]
    [InlineData(5_000, 1_000, 200)]
    [InlineData(3_000_000, 2_000_000, 1)]
    public async Task Batches_FollowTheClustersMessageMaxBytes(int limitBytes, int valueBytes, int count)
    {
        CancellationToken stop = TestContext.Current.CancellationToken;
        using var directory = new TemporaryDirectory();
        await using ITestSilo silo = await InProcessSilo.StartAsync(
            directory.Path,
            $"--StreamCoord:Topics:Defaults=message.max.bytes={limitBytes}"
        );
        using IHost host = await ClientHost.StartAsync(silo, directory.Path);
        string value = new('v', valueBytes);

        await using (Producer producer = host.Client().CreateProducer(new ProducerOptions { RecordBytesMax = 4_000_000 }))
        {
            for (int i = 0; i < count; i++)
            {
                await producer.SendAsync("orders", OutgoingRecord.Of(null, value), stop);
            }
            await producer.FlushAsync(stop);
        }

        Assert.Equal(Enumerable.Repeat(value, count), await host.Client().ReadValuesAsync("orders", count));
        await host.StopAsync(stop);
    }
}
