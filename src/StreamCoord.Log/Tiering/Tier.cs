using System.Runtime.CompilerServices;
using StreamCoord.Log.Producers;
using StreamCoord.Log.Storage;
using StreamCoord.Memory;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Log.Tiering;

/// <summary>
/// A silo's access to the objects of all tiered partitions. Everything that it returns has been checked. Thread-safe. Calls throw <see
/// cref="TierException"/>.
/// </summary>
public sealed class Tier(IObjectStore store, ITierCatalog catalog, TierOptions options, TimeProvider time) : IDisposable
{
    private const uint PageKind = 0x5343_5450; // "SCTP"
    private const long IndexCacheBytes = 32 * 1024 * 1024;

    private static readonly TimeSpan Recent = TimeSpan.FromMinutes(1);

    private readonly TierMetrics _metrics = new(isForBackups: catalog is NoCatalog);
    private readonly DownloadCache _indexes = new(IndexCacheBytes, time);
    private volatile Tuple<string, long>? _readFailure;

    /// <summary>The options.</summary>
    public TierOptions Options => options;

    /// <summary>Decides whether this cluster may write and delete in its folder. Null if nothing checks that.</summary>
    public StoreClaim? Claim { get; init; }

    /// <summary>Makes the random part of an object's key. A page's checksum, and so the size of a manifest, depends on it.</summary>
    public Func<Guid> NewId { get; init; } = Guid.NewGuid;

    /// <summary>Why a client's read failed within the last minute, or null. Kafka's fetch responses have no room for it.</summary>
    public string? ReadProblem => _readFailure is var (message, at) && time.GetElapsedTime(at) < Recent ? message : null;

    internal IObjectStore Store => store;

    internal ITierCatalog Catalog => catalog;

    internal TimeProvider Time => time;

    internal DownloadCache Batches { get; } = new(options.CacheBytes, time);

    /// <summary>Returns where the claims on a cluster's folder are.</summary>
    public static string ClaimsOf(string owner) => $"{owner}/owner/";

    /// <summary>Returns a snapshot file without producers at a manifest's end.</summary>
    public static byte[] NoProducersAt(TierManifest manifest) => ProducerSnapshot.At(new(manifest.End), new());

    /// <inheritdoc/>
    public void Dispose() => _metrics.Dispose();

    /// <summary>Gives back the memory of downloads that are no longer read.</summary>
    public void EvictUnused() => Batches.EvictUnused(Recent);

    /// <summary>Returns the producer state at a manifest's end, as a snapshot file. Null if no object ends there.</summary>
    public async Task<byte[]?> FindProducersAsync(TierManifest manifest, CancellationToken stop)
    {
        byte[] bytes = manifest.Producers.ToArray();
        if (!IsAtEnd(bytes) && await ListAsync(manifest.Entries, entry => entry.Next == manifest.End).FirstOrDefaultAsync(stop) is { } last)
        {
            bytes = await _indexes.GetAsync(ProducersRangeOf(last), () => ReadProducersAsync(last, CancellationToken.None)).WaitAsync(stop);
        }
        return IsAtEnd(bytes) ? bytes : null;

        bool IsAtEnd(byte[] snapshot) => ProducerSnapshot.TryParse(snapshot, "", new())?.Offset.Value == manifest.End;
    }

    internal void NoteReadFailure(Exception failure) => _readFailure = new(failure.Message, time.GetTimestamp());

    /// <summary>Lists objects by offset. A page is opened only if it is wanted too.</summary>
    internal async IAsyncEnumerable<TierEntry> ListAsync(IReadOnlyList<TierEntry> entries, Func<TierEntry, bool> isWanted)
    {
        foreach (TierEntry entry in entries.Where(isWanted))
        {
            if (entry.Level == 0)
            {
                yield return entry;
                continue;
            }
            await foreach (TierEntry listed in ListAsync(await GetPageAsync(entry), isWanted))
            {
                yield return listed;
            }
        }
    }

    internal Task<IReadOnlyList<TierEntry>> GetPageAsync(TierEntry page) =>
        _indexes.GetAsync(IndexRangeOf(page), () => ReadPageAsync(page, CancellationToken.None));

    internal Task<ObjectIndex> GetIndexAsync(TierEntry entry) =>
        _indexes.GetAsync(IndexRangeOf(entry), () => ReadIndexAsync(entry, CancellationToken.None));

    internal Task<IReadOnlyList<TierEntry>> ReadPageAsync(TierEntry page, CancellationToken stop) =>
        ReadIndexOrListAsync(
            page,
            bytes =>
                TierManifest
                    .Parse(
                        CheckedFile.TryParse(bytes, page.Key, PageKind, 1, out _) ?? throw TierException.Damaged(page.Key, "in its list")
                    )
                    .Entries,
            stop
        );

    internal Task<ObjectIndex> ReadIndexAsync(TierEntry entry, CancellationToken stop) =>
        ReadIndexOrListAsync(entry, bytes => ObjectIndex.Parse(entry.Key, bytes), stop);

    internal Task<byte[]> ReadProducersAsync(TierEntry entry, CancellationToken stop) =>
        ReadAsync(
            ProducersRangeOf(entry),
            bytes =>
                ProducerSnapshot.TryParse(bytes, entry.Key, new()) is null
                    ? throw TierException.Damaged(entry.Key, "in its producer state")
                    : bytes,
            stop
        );

    /// <summary>Downloads consecutive blocks, without the cache. The caller disposes them.</summary>
    internal async Task<RecordData> ReadBlocksAsync(string key, ArraySegment<ObjectBlock> blocks, CancellationToken stop)
    {
        (_, int position, int sizeBytes) = RangeOf(key, blocks);
        var data = new RecordData(ByteArrays.RentOwned(sizeBytes), sizeBytes);
        await CallAsync("download", key, sizeBytes, async () =>
        {
            await store.GetAsync(key, position, data.Bytes, stop);
            foreach (
                ObjectBlock block in blocks.Where(block =>
                    Crc32C.Compute(data.Bytes.Span[(block.From - position)..(block.To - position)]) != block.Crc
                )
            )
            {
                throw TierException.Damaged(key, $"between bytes {block.From} and {block.To}, before offset {block.Next}");
            }
        });
        return data;
    }

    /// <summary>Reads an object's batches, without the cache. Each is valid until the next is read.</summary>
    internal async IAsyncEnumerable<(BatchHeader Header, ReadOnlyMemory<byte> Bytes)> ScanAsync(
        TierEntry entry,
        IEnumerable<ArraySegment<ObjectBlock>> runs,
        [EnumeratorCancellation] CancellationToken stop
    )
    {
        foreach (ArraySegment<ObjectBlock> run in runs)
        {
            using RecordData data = await ReadBlocksAsync(entry.Key, run, stop);
            for (
                Memory<byte> rest = data.Bytes;
                BatchHeader.TryRead(rest.Span, out BatchHeader header) && header.BaseOffset.Value < entry.Next;
                rest = rest[header.SizeBytes..]
            )
            {
                yield return (header, rest[..header.SizeBytes]);
            }
        }
    }

    internal async Task<T> ReadAsync<T>(ObjectRange range, Func<byte[], T> parse, CancellationToken stop)
    {
        (byte[] bytes, T result) = (new byte[range.SizeBytes], default(T)!);
        await CallAsync("download", range.Key, bytes.Length, async () =>
        {
            await store.GetAsync(range.Key, range.Position, bytes, stop);
            result = parse(bytes);
        });
        return result;
    }

    /// <summary>Completes if this cluster may write in its folder.</summary>
    internal Task RequireOwnerAsync(string owner, CancellationToken stop) => CheckClaimAsync(Claim?.RequireAsync(ClaimsOf(owner)), stop);

    /// <summary>Completes if this cluster may delete in its folder now.</summary>
    internal Task ConfirmOwnerAsync(string owner, CancellationToken stop) => CheckClaimAsync(Claim?.ConfirmAsync(ClaimsOf(owner)), stop);

    internal async Task PutAsync(string key, ArraySegment<byte> content, CancellationToken stop)
    {
        await RequireOwnerAsync(TierKeys.OwnerOf(key), stop);
        await CallAsync("upload", key, content.Count, () => store.PutAsync(key, content, stop));
    }

    /// <summary>Downloads and checks an object's index, its producer state and the blocks with a range of offsets.</summary>
    internal async Task CheckAsync(TierEntry entry, long from, long to, CancellationToken stop)
    {
        await ReadProducersAsync(entry, stop);
        foreach (ArraySegment<ObjectBlock> window in (await ReadIndexAsync(entry, stop)).ListWindows(from, to))
        {
            (await ReadBlocksAsync(entry.Key, window, stop)).Dispose();
        }
    }

    internal async Task<TierEntry> PutPageAsync(string key, IReadOnlyList<TierEntry> entries, CancellationToken stop)
    {
        byte[] content = CheckedFile.ToBytes(PageKind, 1, new TierManifest { Entries = entries }.ToBytes());
        await PutAsync(key, content, stop);
        return new TierEntry(
            key,
            entries[0].From,
            entries[^1].Next,
            entries.Sum(entry => entry.SizeBytes),
            entries.Max(entry => entry.NewestMs),
            0,
            content.Length,
            entries[0].Level + 1,
            entries.Any(entry => entry.IsForeignTo(TierKeys.OwnerOf(key)))
        )
        {
            IndexCrc = CheckedFile.CrcOf(content),
        };
    }

    internal Task DeleteAsync(string key, CancellationToken stop) => CallAsync("delete", key, 0, () => store.DeleteAsync(key, stop));

    internal static ObjectRange RangeOf(string key, ArraySegment<ObjectBlock> blocks) =>
        new(key, blocks[0].From, blocks[^1].To - blocks[0].From);

    private static ObjectRange ProducersRangeOf(TierEntry entry) =>
        new(entry.Key, (int)entry.SizeBytes, entry.IndexAt - (int)entry.SizeBytes);

    private static ObjectRange IndexRangeOf(TierEntry entry) => new(entry.Key, entry.IndexAt, entry.IndexBytes);

    private static async Task CheckClaimAsync(Task? check, CancellationToken stop)
    {
        try
        {
            await (check?.WaitAsync(stop) ?? Task.CompletedTask);
        }
        catch (IOException failure) when (failure is not TierException)
        {
            throw new TierException(
                failure is StoreOwnedException ? failure.Message : $"Could not renew the claim on the tier: {failure.Message}",
                failure
            );
        }
    }

    private Task<T> ReadIndexOrListAsync<T>(TierEntry entry, Func<byte[], T> parse, CancellationToken stop) =>
        ReadAsync(
            IndexRangeOf(entry),
            bytes =>
                parse(bytes) is var parsed && (entry.IndexCrc == 0 || entry.IndexCrc == CheckedFile.CrcOf(bytes))
                    ? parsed
                    : throw TierException.Damaged(entry.Key, "as a whole: it has the content of another object"),
            stop
        );

    private async Task CallAsync(string operation, string key, int sizeBytes, Func<Task> call)
    {
        bool hasFailed = true;
        try
        {
            await call();
            hasFailed = false;
        }
        catch (FileNotFoundException missing)
        {
            throw new TierException($"The tier's object '{key}' is missing. {TierException.WhereToLook} {TierException.Remedy}", missing)
            {
                IsDamage = true,
            };
        }
        catch (IOException failure) when (failure is not TierException)
        {
            throw new TierException($"Could not {operation} the tier's object '{key}': {failure.Message}", failure);
        }
        finally
        {
            _metrics.Count(operation, sizeBytes, hasFailed);
        }
    }
}
