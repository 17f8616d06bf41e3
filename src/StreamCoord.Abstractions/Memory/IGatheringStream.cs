namespace StreamCoord.Memory;

/// <summary>A stream that sends several buffers with one system call.</summary>
internal interface IGatheringStream
{
    /// <summary>Writes the pieces in order, and empties the list.</summary>
    ValueTask WriteAsync(List<ArraySegment<byte>> pieces);
}
