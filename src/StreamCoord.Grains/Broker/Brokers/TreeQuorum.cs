using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Replicas;
using StreamCoord.Log;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Brokers;

/// <summary>Finds the silos that the znode tree needs to become available. Pure.</summary>
internal static class TreeQuorum
{
    /// <summary>Returns a message naming the silos that must start, or null if enough are running.</summary>
    /// <param name="row">The leadership row of the tree's log, or null if not yet known.</param>
    /// <param name="roles">Which of its replicas count.</param>
    /// <param name="alive">The silos that are running.</param>
    public static string? FindMissing(LeadershipRow? row, ReplicaRoles roles, IReadOnlySet<ReplicaId> alive)
    {
        if (row is null)
        {
            return null;
        }
        if (!row.InSync.Members.Concat(row.InSync.Eligible).Any(alive.Contains))
        {
            return $"Waiting for node {Either(row.InSync.Members.Concat(row.InSync.Eligible).Select(replica => replica.Node))}: "
                + $"no other node has every acknowledged change.";
        }
        int needed = ReplicationRules.Make(new TopicSettings(LogConfig.Default), row, roles, isInternal: true).InSyncMin;
        NodeId[] replicas = [.. row.Replicas.Take(roles.InSyncMaxOf(row))];
        NodeId[] running = [.. replicas.Where(node => alive.Any(replica => replica.Node == node))];
        return running.Length < needed
            ? $"Waiting for node {Either(replicas.Except(running))}: the tree needs {needed} running replicas, and has {running.Length}."
            : null;
    }

    private static string Either(IEnumerable<NodeId> nodes) => string.Join(" or ", nodes);
}
