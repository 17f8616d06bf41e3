using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Partitions;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Tests.ZNodes;
using StreamCoord.Log;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Tests.Replicas;

/// <summary>After a restart, a replica can lead before its topic's configuration is readable.</summary>
public sealed class UnconfiguredReplicaTests
{
    [Theory]
    [InlineData(1, 1)]
    [InlineData(3, 2)]
    public async Task AReplica_DoesNotRelyOnItselfAlone_UntilItsTopicAllowsIt(int replicas, int inSyncMin)
    {
        await using TreeSilo silo = await TreeSilo.StartAsync();
        PartitionReplica replica = await CreateAsync(silo, replicas);

        Assert.Equal(inSyncMin, replica.InSyncMin);
        replica.Configure(new(LogConfig.Default), isCurrent: true);
        Assert.Equal(1, replica.InSyncMin);
    }

    [Fact]
    public void AReadFromBeforeAChange_NeitherHidesItNorUndoesIt()
    {
        (var known, var topicId) = (new KnownConfig(), TopicId.NewId());
        Dictionary<string, string> before = [];
        Dictionary<string, string> after = new() { ["min.insync.replicas"] = "3" };

        known.Changed(new Zxid(2));
        known.Read(topicId, before, new Zxid(1), isFollowed: true);
        Assert.False(known.IsCurrent);

        known.Read(topicId, after, new Zxid(2), isFollowed: true);
        known.Read(topicId, before, new Zxid(1), isFollowed: true);
        Assert.True(known.IsCurrent);
        Assert.Same(after, known.Topic?.Configs);

        // The watch may have missed a change, and a read from a tree that is behind does not rule that out.
        known.Interrupted();
        known.Read(topicId, after, new Zxid(2), isFollowed: false);
        Assert.False(known.IsCurrent);
    }

    [Fact]
    public async Task ALeader_TakesNoAppend_AndDeletesNothing_UntilItIsConfigured()
    {
        await using TreeSilo silo = await TreeSilo.StartAsync();
        PartitionReplica replica = await CreateAsync(silo, replicas: 1);
        await replica.Leadership.LeadAsync(isNewTerm: false);
        // As before a restart: the record is far older than the default retention.
        Assert.Null((await replica.Log.Appends.AppendAsync(OldBatch(), RequiredAcks.All)).Message);
        LeaderAppends appends = silo.Services.GetRequiredService<LeaderAppends>();

        AppendReply refused = await appends.AppendAsync(new("t", 0), replica, new(OldBatch(), RequiredAcks.All));
        await replica.Log.Maintenance.MaintainAsync();
        Assert.Equal((ErrorCode.NotLeaderOrFollower, 0, 1), (refused.Error, replica.Log.StartOffset.Value, replica.Log.EndOffset.Value));

        replica.Configure(new(LogConfig.Default), isCurrent: false);
        Assert.Null((await appends.AppendAsync(new("t", 0), replica, new(OldBatch(), RequiredAcks.All))).Message);

        static RecordData OldBatch()
        {
            using var builder = new RecordBatchBuilder();
            builder.Append(1, NullableBytes.Null, "old"u8.ToArray());
            return builder.Build();
        }
    }

    private static async Task<PartitionReplica> CreateAsync(TreeSilo silo, int replicas)
    {
        var topicId = TopicId.NewId();
        ReplicaId self = silo.Services.GetRequiredService<ClusterIdentity>().Replica;
        NodeId[] nodes = [.. Enumerable.Range(1, replicas).Select(id => new NodeId(id))];
        await silo.Services.GetRequiredService<ILeadershipTable>().CreateAsync(topicId, 0, [new PartitionReplicas(nodes, [self])]);
        return (await silo.Services.GetRequiredService<ReplicaRegistry>().FindAsync(topicId, 0))!;
    }
}
