using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Partitions;
using StreamCoord.Grains.Tests.ZNodes;
using StreamCoord.Grains.ZNodes;
using StreamCoord.TestSupport;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Tests.Partitions;

/// <summary>Tests the background work that every host with partitions has. A <see cref="TreeSilo"/> has no brokers.</summary>
public sealed class PartitionHostingTests
{
    [Fact]
    public async Task AHostWithoutBrokers_Compacts()
    {
        const int ValueBytes = 50_000;
        await using TreeSilo silo = await TreeSilo.StartAsync(
            new TreeSiloOptions
            {
                ZNodes = new() { HistoryMs = 0 },
                Log = log => log.CompactionIntervalMs = 100,
            }
        );
        TreeLog log = silo.Services.GetRequiredService<TreeLog>();
        await silo.MustAsync(new CreateOperation("/busy", null, AclEntry.Open));
        for (int i = 0; i < 10; i++)
        {
            await silo.MustAsync(new SetDataOperation("/busy", new byte[ValueBytes]));
        }
        Assert.True(log.SizeBytes > 10 * ValueBytes);

        await log.AllowCompactionAsync(log.EndOffset);

        await Poll.UntilAsync(() => log.SizeBytes is > ValueBytes and < 2 * ValueBytes, state: () => $"{log.SizeBytes} bytes");
    }

    [Fact]
    public async Task TheCollectionOfAnIdleSilo_Blocks_OnlyIfNoClientHasReadZNodes()
    {
        ConcurrentQueue<bool> mayBlock = new();
        await using TreeSilo silo = await TreeSilo.StartAsync(
            new TreeSiloOptions
            {
                Log = log => log.IdleCloseMs = 100,
                Silo = builder => builder.Services.AddSingleton<FullCollection>(mayBlock.Enqueue),
            }
        );
        await silo.MustAsync(new CreateOperation("/node", null, AclEntry.Open));

        await ReadAndWriteAsync(ZNodeCaller.Service);
        await Poll.UntilAsync(() => !mayBlock.IsEmpty);
        Assert.DoesNotContain(false, mayBlock);

        await ReadAndWriteAsync(ZNodeCaller.Anonymous.Through("zookeeper"));
        await Poll.UntilAsync(() => mayBlock.Contains(false));

        await ReadAndWriteAsync(ZNodeCaller.Service);
        await Poll.UntilAsync(() => mayBlock.Last());
        Assert.Single(mayBlock, false);

        // The write opens the log, so that it becomes idle once more.
        async Task ReadAndWriteAsync(ZNodeCaller reader)
        {
            await silo.MustAsync(new ExistsOperation("/node"), reader);
            await silo.MustAsync(new SetDataOperation("/node", null));
        }
    }
}
