using System.Text;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Recovery;
using StreamCoord.Grains.Tests.ZNodes;
using StreamCoord.Grains.Transactions;
using StreamCoord.Groups;
using StreamCoord.Transactions;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Tests.Transactions;

/// <summary>Producer ids never repeat, whatever users do to the znode in which Kafka keeps the newest block.</summary>
[RunsIn(TestTier.Soak)]
public sealed class ProducerIdsTests
{
    private const string Block = "/latest_producer_id_block";
    private const string Copy = "/streamcoord/producer_ids";

    public static TheoryData<string> ForeignData =>
        [
            "",
            "null",
            "[]",
            "no JSON",
            """{"block_end":"x"}""",
            """{"block_end":7}""",
            """{"block_end":"-1"}""",
            """{"block_end":"999"}""",
            """{"block_end":"9223372036854775807"}""",
        ];

    [Theory]
    [MemberData(nameof(ForeignData))]
    public async Task AfterForeignData_IdsContinue(string data)
    {
        await using TreeSilo silo = await StartAsync();
        long before = await ClaimTwoBlocksAsync(silo);

        await silo.MustAsync(new DeleteOperation(Block));
        await silo.MustAsync(
            new CreateOperation(Block, data.Length == 0 ? default(ReadOnlyMemory<byte>?) : Encoding.UTF8.GetBytes(data), AclEntry.Open)
        );
        await silo.RestartAsync();

        Assert.Equal(before + 1_000, await NextAsync(silo));
        Assert.Equal(
            (await silo.MustAsync(new GetDataOperation(Copy))).Data!.Value.ToArray(),
            (await silo.MustAsync(new GetDataOperation(Block))).Data!.Value.ToArray()
        );
    }

    /// <summary>The next ids are greater than any number that the service accepts from that znode.</summary>
    [Fact]
    public async Task AfterTheLargestNumberThatUsersCanWrite_IdsContinue()
    {
        await using TreeSilo silo = await StartAsync();
        await ClaimTwoBlocksAsync(silo);
        await silo.MustAsync(new DeleteOperation(Block));
        await silo.MustAsync(new CreateOperation(Block, """{"block_end":"4611686018427387903"}"""u8.ToArray(), AclEntry.Open));

        await silo.RestartAsync();
        long next = await NextAsync(silo);
        await silo.RestartAsync();

        Assert.Equal(4611686018427387904, next);
        Assert.Equal(next + 1_000, await NextAsync(silo));
    }

    [Fact]
    public async Task AfterTheZnodeWasDeleted_IdsContinue()
    {
        await using TreeSilo silo = await StartAsync();
        long before = await ClaimTwoBlocksAsync(silo);

        await silo.MustAsync(new DeleteOperation(Block));
        await silo.RestartAsync();

        Assert.Equal(before + 1_000, await NextAsync(silo));
    }

    [Fact]
    public async Task WhatAnEarlierVersionHasClaimed_IsCopiedAtStartup()
    {
        await using TreeSilo silo = await StartAsync();
        long before = await ClaimTwoBlocksAsync(silo);
        await silo.MustAsync(new DeleteOperation(Copy), ZNodeCaller.Service);

        await silo.RestartAsync();
        await silo.Services.GetRequiredService<MetadataStart>().Done;
        await silo.MustAsync(new DeleteOperation(Block));

        Assert.Equal(before + 1_000, await NextAsync(silo));
    }

    private static async Task<long> ClaimTwoBlocksAsync(TreeSilo silo)
    {
        string clusterId = silo.Services.GetRequiredService<ClusterIdentity>().ClusterId;
        Assert.Equal(LostHistory.ProducerIdMin(clusterId, new(0)), await NextAsync(silo));
        await silo.RestartAsync();
        return await NextAsync(silo);
    }

    private static async Task<long> NextAsync(TreeSilo silo)
    {
        await silo.Services.GetRequiredService<MetadataStart>().Done;
        return (await silo.Services.GetRequiredService<IProducerIds>().NextAsync())!.Value;
    }

    private static Task<TreeSilo> StartAsync() =>
        TreeSilo.StartAsync(
            new TreeSiloOptions { Silo = silo => silo.AddBrokers().AddGroups(new GroupOptions()).AddTransactions(new TransactionOptions()) }
        );
}
