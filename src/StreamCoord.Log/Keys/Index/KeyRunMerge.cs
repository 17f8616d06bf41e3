using System.Runtime.CompilerServices;

namespace StreamCoord.Log.Keys;

/// <summary>Adjacent runs that should be rewritten as one.</summary>
/// <param name="Runs">The runs, oldest first.</param>
/// <param name="PruneTo">If set, the log is first scanned up to this offset for the records that compaction has kept.</param>
internal sealed record KeyRunMerge(KeyRun[] Runs, Offset? PruneTo = null)
{
    // A merge makes a run at least this many times larger. A higher factor writes less, and leaves more runs to search.
    private const int Growth = 4;
    private const int RunsMax = 16;

    public long SizeBytes => Runs.Sum(run => run.SizeBytes);

    /// <summary>Returns the merge that is due, or null. Each rule pays for a rewrite with at least as much change of the log.</summary>
    /// <param name="runs">An index's runs, all of which end after <paramref name="start"/>.</param>
    /// <param name="start">The log start offset.</param>
    /// <param name="cleanedTo">The log is compacted below this offset.</param>
    public static KeyRunMerge? Plan(KeyRun[] runs, Offset start, Offset cleanedTo)
    {
        long later = runs.Sum(run => Math.Max(run.Count, 1));
        for (int i = 0; i < runs.Length; i++)
        {
            later -= Math.Max(runs[i].Count, 1);
            if (later >= (Growth - 1) * Math.Max(runs[i].Count, 1))
            {
                return new([.. runs.Skip(i).Take(RunsMax)]);
            }
        }
        if (runs.TakeWhile(run => run.Scope.From < cleanedTo).ToArray() is [var first, ..] cleaned)
        {
            Offset pruneTo = Offset.Min(cleanedTo, cleaned[^1].Scope.To);
            if (pruneTo - Offset.Max(start, first.Scope.PrunedTo) > cleaned.Sum(run => run.Count) / 2)
            {
                return new(cleaned, pruneTo);
            }
        }
        return runs is [{ Scope: var oldest }, ..] && start - oldest.From > oldest.To - start ? new([runs[0]]) : null;
    }

    /// <summary>Writes and finishes the merged run, without the entries of deleted records. Blocks.</summary>
    /// <param name="writer">The output.</param>
    /// <param name="start">The log start offset.</param>
    /// <param name="kept">The offsets below <see cref="PruneTo"/> that the log still has.</param>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public void Write(KeyRunWriter writer, Offset start, OffsetSketch? kept)
    {
        Source[] sources = [.. Runs.Select(run => new Source(run)).Where(source => source.MoveNext())];
        ulong[] hashes = [.. sources.Select(source => source.Current.Hash)];
        long pruneTo = PruneTo?.Value ?? 0;
        while (sources.Length > 0)
        {
            // Of equal hashes, the earlier run has the lower offsets.
            (int next, ulong lowest) = (0, hashes[0]);
            for (int i = 1; i < hashes.Length; i++)
            {
                (next, lowest) = hashes[i] < lowest ? (i, hashes[i]) : (next, lowest);
            }
            Source source = sources[next];
            KeyEntry entry = source.Current;
            if (entry.Offset >= start.Value && (entry.Offset >= pruneTo || kept!.MayContain(entry.Offset)))
            {
                writer.Add(entry);
            }
            if (source.MoveNext())
            {
                hashes[next] = source.Current.Hash;
            }
            else
            {
                (sources, hashes) = ([.. sources[..next], .. sources[(next + 1)..]], [.. hashes[..next], .. hashes[(next + 1)..]]);
            }
        }
        KeyRunScope first = Runs[0].Scope;
        Offset from = Offset.Max(first.From, Offset.Min(start, first.To + -1));
        writer.Finish(Runs[^1].Scope with { From = from, PrunedTo = PruneTo ?? first.PrunedTo });
    }

    /// <summary>Reads a run from start to end.</summary>
    private sealed class Source(KeyRun run)
    {
        private const int BufferBlocks = 64;

        private readonly byte[] _buffer = new byte[Math.Min(KeyRunLayout.CountBlocks(run.Count), BufferBlocks) * KeyRunLayout.BlockBytes];
        private long _left = run.Count;
        private long _block = -1;
        private int _blockAt;
        private int _within = KeyRunLayout.BlockEntries;

        public KeyEntry Current { get; private set; }

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public bool MoveNext()
        {
            if (_left == 0)
            {
                return false;
            }
            if (_within == KeyRunLayout.BlockEntries)
            {
                NextBlock();
            }
            Current = KeyRunLayout.EntriesOf(_buffer.AsSpan(_blockAt, KeyRunLayout.BlockBytes))[_within++];
            _left--;
            return true;
        }

        private void NextBlock()
        {
            (_within, _blockAt) = (0, (int)(++_block % BufferBlocks) * KeyRunLayout.BlockBytes);
            if (_blockAt == 0)
            {
                int blocks = (int)Math.Min(KeyRunLayout.CountBlocks(_left), BufferBlocks);
                run.ReadBlocks(_block, _buffer.AsSpan(0, blocks * KeyRunLayout.BlockBytes));
            }
        }
    }
}
