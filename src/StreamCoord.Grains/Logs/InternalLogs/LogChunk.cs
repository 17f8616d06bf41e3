namespace StreamCoord.Grains.InternalLogs;

/// <summary>One step of a read of an <see cref="InternalLog"/>.</summary>
/// <param name="From">The offset that was read. The first batch may begin before it.</param>
/// <param name="Next">The offset at which the read continues.</param>
/// <param name="Batches">Whole batches, valid until the next step. Empty if the read skipped a range.</param>
/// <param name="IsReset">
/// True if <paramref name="From"/> is not in the log, so the read continues at the log start offset. Either records were deleted, or an
/// unclean election shortened the log.
/// </param>
internal readonly record struct LogChunk(Offset From, Offset Next, ReadOnlyMemory<byte> Batches = default, bool IsReset = false);
