using System.Text;
using StreamCoord.Grains.ZNodes;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.TestSupport;

namespace StreamCoord.Grains.Tests.ZNodes;

/// <summary>Tests single-record lookups, including concurrent lookups and records removed by compaction.</summary>
public sealed class RecordLookupTests
{
    private const int Offsets = 2_000;

    private readonly Random _random = new(TestSeed.Next());
    private readonly SortedDictionary<long, byte[]> _batches = [];
    private readonly Dictionary<long, string> _values = [];
    private int _reads;

    [Fact]
    public async Task Find_ByManyAtOnce_GivesEachItsRecordOrNothing()
    {
        FillWithGaps();
        var lookup = new RecordLookup((from, _) => ReadAsync(from));

        Offset[] asked = [.. Enumerable.Range(0, 5 * Offsets).Select(_ => new Offset(_random.Next(Offsets)))];
        byte[]?[] found = await Task.WhenAll(asked.Select(offset => Task.Run(() => lookup.FindValueAsync(offset))));

        Assert.Equal(
            asked.Select(offset => _values.GetValueOrDefault(offset.Value)),
            found.Select(value => value is null ? null : Encoding.UTF8.GetString(value))
        );
    }

    [Fact]
    public async Task Find_WhileOthersAreRead_TakesFewReadsForAll()
    {
        FillWithGaps();
        var begin = new TaskCompletionSource();
        var lookup = new RecordLookup(
            async (from, _) =>
            {
                await begin.Task;
                return await ReadAsync(from);
            }
        );

        Task<byte[]?[]> all = Task.WhenAll(_values.Keys.Select(offset => lookup.FindValueAsync(new Offset(offset))));
        begin.SetResult();

        Assert.DoesNotContain(null, await all);
        Assert.InRange(_reads, 1, _batches.Count / 2);
    }

    [Fact]
    public async Task Find_OfWhatCannotBeRead_FailsForThatAlone()
    {
        FillWithGaps();
        // The first requested record of a batch, which triggers the read of that batch.
        long batch = _batches.Keys.ElementAt(_batches.Count / 2);
        long damaged = _values.Keys.First(offset => offset >= batch);
        var lookup = new RecordLookup(
            (from, _) => from.Value == damaged ? Task.FromException<RecordData>(new IOException("damaged")) : ReadAsync(from, batchesMax: 1)
        );

        Dictionary<long, Task<byte[]?>> finds = _values.Keys.ToDictionary(
            offset => offset,
            offset => lookup.FindValueAsync(new Offset(offset))
        );

        await Assert.ThrowsAsync<IOException>(() => finds[damaged]);
        finds.Remove(damaged);
        Assert.DoesNotContain(null, await Task.WhenAll(finds.Values));
    }

    // Batches of one to five records. Compaction has removed some records and some entire batches.
    private void FillWithGaps()
    {
        for (int offset = 0; offset < Offsets; )
        {
            using var builder = new RecordBatchBuilder { BaseOffset = new Offset(offset) };
            int count = _random.Next(1, 6);
            for (int i = 0; i < count; i++)
            {
                if (_random.Next(4) > 0)
                {
                    _values[offset + i] = $"value {offset + i}";
                    builder.Append(i, 0, "key"u8, Encoding.UTF8.GetBytes(_values[offset + i]));
                }
            }
            if (builder.RecordCount > 0)
            {
                using RecordData batch = builder.Build();
                _batches[offset] = batch.Bytes.ToArray();
            }
            offset += count;
        }
    }

    private Task<RecordData> ReadAsync(Offset from, int batchesMax = 20)
    {
        Interlocked.Increment(ref _reads);
        byte[][] batches = [.. _batches.Values.SkipWhile(batch => NextOffsetOf(batch) <= from).Take(batchesMax)];
        return Task.FromResult(new RecordData(batches.SelectMany(batch => batch).ToArray()));
    }

    private static Offset NextOffsetOf(byte[] batch) =>
        BatchHeader.TryRead(batch, out BatchHeader header) ? header.NextOffset : Offset.None;
}
