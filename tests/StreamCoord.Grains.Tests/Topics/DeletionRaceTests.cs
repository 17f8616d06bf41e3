using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Backups;
using StreamCoord.Grains.Tests.Storage;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Tests.Topics;

/// <summary>Work that began with a topic does not continue with the next topic of that name.</summary>
public sealed class DeletionRaceTests
{
    [Fact]
    public async Task ABackup_DoesNotStoreTheNewTopicsRecords_UnderTheOldId()
    {
        await using TopicSilo silo = await TopicSilo.StartAsync(new SqliteFile());
        await CreateAsync(silo);
        await using IBackup backup = (await silo.Services.GetRequiredService<IBackups>().BeginAsync()).Backup!;

        await silo.Topic("t").Delete();
        await CreateAsync(silo);

        BackupFailedException failure = await Assert.ThrowsAsync<BackupFailedException>(() =>
            backup.WriteAsync(Stream.Null, TestContext.Current.CancellationToken)
        );
        Assert.StartsWith("Topic 't' was deleted", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task AMoveThatEndsAfterTheDeletion_LeavesTheNameFree()
    {
        await using TopicSilo silo = await TopicSilo.StartAsync(new SqliteFile());
        await CreateAsync(silo);
        var table = (FaultyLeadershipTable)silo.Services.GetRequiredService<ILeadershipTable>();
        table.AfterNextFind(() => Task.Run(silo.Topic("t").Delete));

        TopicReply moved = await silo.Topic("t").MoveReplicas(0, [new NodeId(1)], keepsFactor: false);

        Assert.Equal(ErrorCode.UnknownTopicOrPartition, moved.Error);
        await CreateAsync(silo);
    }

    private static async Task CreateAsync(TopicSilo silo)
    {
        Assert.Null((await silo.Topic("t").Create(new(1, null, new Dictionary<string, string>(), ValidateOnly: false))).Message);
        using var batch = new RecordBatchBuilder();
        batch.Append(1, NullableBytes.Null, "v"u8.ToArray());
        IPartitionGrain partition = silo.Grains.GetGrain<IPartitionGrain>($"{new TopicPartition("t", 0)}");
        Assert.Null((await partition.Append(new(batch.Build(), RequiredAcks.All))).Message);
    }
}
