namespace StreamCoord.Grains.ZNodes.Copies;

/// <summary>The znode log of another cluster, for one follower.</summary>
internal interface ITreeSource
{
    /// <summary>Reads committed batches, and waits briefly if there are none.</summary>
    /// <returns>The batches and the high watermark; null if the log ends before the offset.</returns>
    Task<(ReadOnlyMemory<byte> Batches, Offset End)?> FetchAsync(Offset from, CancellationToken stop);
}
