using StreamCoord.Cluster.Tests.Running;

namespace StreamCoord.Cluster.Tests.Faults;

/// <summary>Corrupts a partition's segment files on a stopped node. Stateless.</summary>
internal static class DiskDamage
{
    /// <summary>Applies the given kind of damage.</summary>
    public static void Do(DiskDamageKind kind, ClusterNode node, string topicId, int partition)
    {
        string[] segments = node.FindSegments(topicId, partition);
        Assert.True(segments.Length > 2, $"Node {node.Number} has only {segments.Length} segments of {topicId}/{partition}.");
        // Discards the write-ahead log, which would repair recent damage. Without a power failure, the segments have all its records.
        File.WriteAllText(Path.Combine(node.DataDirectory, "format-version"), "1\n");
        switch (kind)
        {
            case DiskDamageKind.BitsFlippedInAFinishedSegment:
                FlipBits(segments[segments.Length / 2]);
                break;
            case DiskDamageKind.BitsFlippedInTheActiveSegment:
                // A new segment may still be empty.
                FlipBits(segments.Last(segment => new FileInfo(segment).Length > 0));
                break;
            case DiskDamageKind.FinishedSegmentDeleted:
                File.Delete(segments[segments.Length / 2]);
                break;
            case DiskDamageKind.ActiveSegmentDeleted:
                File.Delete(segments[^1]);
                break;
            default:
                Array.ForEach(segments, File.Delete);
                break;
        }
    }

    // The middle of the file is most likely inside a batch's records.
    private static void FlipBits(string path)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.ReadWrite);
        file.Position = file.Length / 2;
        int before = file.ReadByte();
        file.Position--;
        file.WriteByte((byte)(before ^ 0xFF));
    }
}
