using System.Text;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Coordination.Tree;
using StreamCoord.Grains.ZNodes;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Tests.ZNodes;

/// <summary>
/// Znodes without an active grain are read from the log. A scan leaves none in memory, and a repeated read activates the grain.
/// </summary>
public sealed class ColdReadTests
{
    private const int Count = 200;

    [Fact]
    public async Task Read_Once_LeavesNothingInMemory_Again_MakesAGrain()
    {
        await using TreeSilo silo = await TreeSilo.StartAsync();
        for (int i = 0; i < Count; i++)
        {
            await silo.MustAsync(
                new CreateOperation($"/node-{i}", Encoding.UTF8.GetBytes($"data {i}"), AclEntry.Open, CreateMode.Persistent)
            );
        }
        await silo.RestartAsync();
        ZNodeTree tree = silo.Services.GetRequiredService<TreeFeed>().Tree;

        await ReadAllAsync(silo);
        Assert.Equal(0, CountHeld(tree));

        // Grains activate in the background, a few at a time, and the tracking of earlier reads is approximate.
        while (CountHeld(tree) < Count / 2)
        {
            await ReadAllAsync(silo);
        }
    }

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("data")]
    public async Task Read_DistinguishesNoDataFromEmptyData(string? data)
    {
        await using TreeSilo silo = await TreeSilo.StartAsync();
        byte[]? bytes = data is null ? null : Encoding.UTF8.GetBytes(data);
        await silo.MustAsync(
            new CreateOperation("/node", bytes is null ? default(ReadOnlyMemory<byte>?) : bytes, AclEntry.Open, CreateMode.Persistent)
        );
        Assert.Equal(bytes, (await silo.MustAsync(new GetDataOperation("/node"))).Data?.ToArray());
    }

    [Fact]
    public async Task Read_BesideChanges_NeverGoesBack()
    {
        await using TreeSilo silo = await TreeSilo.StartAsync();
        await silo.MustAsync(new CreateOperation("/counter", "0"u8.ToArray(), AclEntry.Open, CreateMode.Persistent));
        await silo.RestartAsync();
        Task writing = Task.Run(
            async () =>
            {
                for (int i = 1; i <= Count; i++)
                {
                    await silo.MustAsync(new SetDataOperation("/counter", Encoding.UTF8.GetBytes($"{i}"), i - 1));
                }
            },
            TestContext.Current.CancellationToken
        );
        for (int seen = 0; seen < Count; )
        {
            ZNodeReply reply = await silo.MustAsync(new GetDataOperation("/counter"));
            int data = int.Parse(Encoding.UTF8.GetString(reply.Data!.Value.Span), System.Globalization.CultureInfo.InvariantCulture);
            Assert.Equal(reply.Stat!.Value.Version, data);
            Assert.True(data >= seen, $"{data} was read after {seen}.");
            seen = data;
        }
        await writing;
    }

    private static async Task ReadAllAsync(TreeSilo silo)
    {
        for (int i = 0; i < Count; i++)
        {
            ZNodeReply reply = await silo.MustAsync(new GetDataOperation($"/node-{i}"));
            Assert.Equal($"data {i}", Encoding.UTF8.GetString(reply.Data!.Value.Span));
        }
    }

    private static int CountHeld(ZNodeTree tree)
    {
        lock (tree.Gate)
        {
            return Enumerable.Range(0, Count).Count(i => tree.FindProjection($"/node-{i}") is not null);
        }
    }
}
