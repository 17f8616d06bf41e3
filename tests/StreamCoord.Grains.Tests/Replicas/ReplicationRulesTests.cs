using StreamCoord.Grains.Replicas;
using StreamCoord.Log;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Tests.Replicas;

/// <summary>Tests the rules derived from a topic's configuration and leadership row.</summary>
public sealed class ReplicationRulesTests
{
    [Fact]
    public void EverySiloReadsTheTree_AndNoOtherTopic()
    {
        Assert.True(
            ReplicationRules
                .Make(new(LogConfig.Default), Row(TreePartition.TopicId), ReplicaRoles.Default, isInternal: true)
                .IsReadEverywhere
        );
        Assert.False(
            ReplicationRules.Make(new(LogConfig.Default), Row(TopicId.NewId()), ReplicaRoles.Default, isInternal: false).IsReadEverywhere
        );
    }

    [Theory]
    [InlineData(3, 2, 1)]
    [InlineData(3, 3, 2)]
    [InlineData(3, 7, 2)]
    [InlineData(5, 3, 2)]
    [InlineData(5, 5, 3)]
    [InlineData(5, 7, 3)]
    public void TheTree_NeedsHalfOfTheReplicasThatMayBeInSync(int factor, int nodes, int inSyncMin)
    {
        LeadershipRow row = Row(TreePartition.TopicId) with
        {
            Assignment = Assignment.Of([.. Enumerable.Range(1, nodes).Select(id => new NodeId(id))]),
        };

        ReplicationOptions options = ReplicationRules.Make(new(LogConfig.Default), row, new ReplicaRoles(factor), isInternal: true);

        Assert.Equal((inSyncMin, factor), (options.InSyncMin, options.InSyncMax));
    }

    [Theory]
    [InlineData(2, true, 0, false, 1)]
    [InlineData(3, true, 0, true, 2)]
    [InlineData(5, true, 0, true, 3)]
    [InlineData(3, false, 1, false, 1)]
    [InlineData(3, null, 1, true, 2)]
    [InlineData(3, null, 0, false, 1)]
    public void AMajority_NeedsThreeReplicas_AndAnUnknownRuleChangesNothing(
        int replicas,
        bool? rule,
        int laggingMax,
        bool isMajority,
        int min
    )
    {
        LeadershipRow row = Row(TopicId.NewId());
        row = row with
        {
            Assignment = Assignment.Of([.. Enumerable.Range(1, replicas).Select(id => new NodeId(id))]),
            InSync = row.InSync with { LaggingMax = laggingMax },
        };

        ReplicationOptions options = ReplicationRules.Make(
            new(LogConfig.Default) { CommitsOnMajority = rule },
            row,
            ReplicaRoles.Default,
            isInternal: false
        );

        Assert.Equal((isMajority, min), (options.CommitsOnMajority, options.InSyncMin));
    }

    private static LeadershipRow Row(TopicId topicId) =>
        new(
            topicId,
            0,
            Assignment.Of([new(1), new(2), new(3)]),
            new LeaderEpoch(1),
            new NodeId(1),
            new InSyncSet([new(new(1), default)], 0)
        );
}
