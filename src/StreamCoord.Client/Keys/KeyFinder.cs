using System.Runtime.CompilerServices;
using System.Text;
using StreamCoord.Client.Calls;
using StreamCoord.Client.Keys;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Client;

/// <summary>
/// Reads the records of a key from a topic with <c>streamcoord.key.index=true</c>. A read sees every write and transaction that was
/// acknowledged before it, and no record of an open or aborted transaction. Safe for concurrent use.
/// </summary>
/// <remarks>
/// Clients' partitioners differ, so a key's partition is never computed. A call that names a partition reads only that one. Other calls
/// read all partitions, and throw <see cref="AmbiguousKeyException"/> if several have a value. Tombstones are returned as records without
/// a value. A key's memory must not change until the call completes. Every call throws <see cref="StreamCoordException"/> if the topic or
/// partition does not exist, has no index, or is unavailable for <see cref="StreamCoordClientOptions.RetryTimeoutMs"/>.
/// </remarks>
public sealed class KeyFinder
{
    private readonly KeyCalls _calls;

    /// <summary>
    /// Creates a finder without state, which makes each grain call in its caller's request context. <see cref="StreamCoordClient.Keys"/> is
    /// faster under load, because it combines concurrent lookups.
    /// </summary>
    /// <param name="grains">A connected Orleans client or a silo's grain factory.</param>
    /// <param name="options">The timeouts; null for the defaults.</param>
    /// <param name="time">The clock; null for the system's.</param>
    public KeyFinder(IGrainFactory grains, StreamCoordClientOptions? options = null, TimeProvider? time = null)
    {
        options ??= new StreamCoordClientOptions();
        StreamCoordClient.Require(options.Check(), typeof(StreamCoordClientOptions));
        _calls = new KeyCalls(new GrainCalls(grains, time ?? TimeProvider.System, options.AttemptTimeoutMs, options.RetryTimeoutMs));
    }

    internal KeyFinder(KeyCalls calls) => _calls = calls;

    /// <summary>Returns a key's last record, which may be a tombstone, or null if it has none.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="key">The key. Text is encoded as UTF-8.</param>
    /// <param name="partition">The key's partition; null to search all partitions.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="AmbiguousKeyException">No partition was named, and several have a value for the key.</exception>
    public Task<ConsumedRecord?> ReadLatestAsync(
        string topic,
        ReadOnlyMemory<byte> key,
        int? partition = null,
        CancellationToken cancellationToken = default
    ) =>
        partition is { } named
            ? ReadFirstAsync(new TopicPartition(topic, named), KeyQuery.Latest(key), cancellationToken)
            : FindOnlyAsync(topic, key, cancellationToken);

    /// <inheritdoc cref="ReadLatestAsync(string, ReadOnlyMemory{byte}, int?, CancellationToken)"/>
    public Task<ConsumedRecord?> ReadLatestAsync(
        string topic,
        string key,
        int? partition = null,
        CancellationToken cancellationToken = default
    ) => ReadLatestAsync(topic, Encoding.UTF8.GetBytes(key), partition, cancellationToken);

    /// <summary>Returns a key's last record with a timestamp up to <paramref name="time"/>, or null if it has none.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="key">The key. Text is encoded as UTF-8.</param>
    /// <param name="time">The time, inclusive.</param>
    /// <param name="partition">The key's partition; null to search all partitions.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="AmbiguousKeyException">No partition was named, and several have a value for the key.</exception>
    public async Task<ConsumedRecord?> ReadAtAsync(
        string topic,
        ReadOnlyMemory<byte> key,
        DateTimeOffset time,
        int? partition = null,
        CancellationToken cancellationToken = default
    ) =>
        await LocateAsync(topic, key, partition, cancellationToken).ConfigureAwait(false) is { } located
            ? await ReadFirstAsync(located, KeyQuery.Latest(key, time.ToUnixTimeMilliseconds()), cancellationToken).ConfigureAwait(false)
            : null;

    /// <inheritdoc cref="ReadAtAsync(string, ReadOnlyMemory{byte}, DateTimeOffset, int?, CancellationToken)"/>
    public Task<ConsumedRecord?> ReadAtAsync(
        string topic,
        string key,
        DateTimeOffset time,
        int? partition = null,
        CancellationToken cancellationToken = default
    ) => ReadAtAsync(topic, Encoding.UTF8.GetBytes(key), time, partition, cancellationToken);

    /// <summary>Returns all records of a key, oldest first. They are read in pages, as the caller enumerates them.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="key">The key. Text is encoded as UTF-8.</param>
    /// <param name="partition">The key's partition; null to search all partitions.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="AmbiguousKeyException">No partition was named, and several have a value for the key.</exception>
    public IAsyncEnumerable<ConsumedRecord> ReadKeyAsync(
        string topic,
        ReadOnlyMemory<byte> key,
        int? partition = null,
        CancellationToken cancellationToken = default
    ) => ReadKeyAsync(topic, new KeyQuery(key), partition, cancellationToken);

    /// <inheritdoc cref="ReadKeyAsync(string, ReadOnlyMemory{byte}, int?, CancellationToken)"/>
    public IAsyncEnumerable<ConsumedRecord> ReadKeyAsync(
        string topic,
        string key,
        int? partition = null,
        CancellationToken cancellationToken = default
    ) => ReadKeyAsync(topic, Encoding.UTF8.GetBytes(key), partition, cancellationToken);

    /// <summary>Returns the records that a query selects. They are read in pages, as the caller enumerates them.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="query">The query. Its <see cref="KeyQuery.RecordsMax"/> limits the total, and 0 sets no limit.</param>
    /// <param name="partition">The key's partition; null to search all partitions.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="AmbiguousKeyException">No partition was named, and several have a value for the key.</exception>
    public async IAsyncEnumerable<ConsumedRecord> ReadKeyAsync(
        string topic,
        KeyQuery query,
        int? partition = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        if (await LocateAsync(topic, query.Key, partition, cancellationToken).ConfigureAwait(false) is not { } located)
        {
            yield break;
        }
        TopicId? topicId = null;
        while (true)
        {
            KeyPage page = await ReadPageAsync(located, query, cancellationToken).ConfigureAwait(false);
            foreach (ConsumedRecord record in page.Records)
            {
                if (record.TopicId is { } read && read != (topicId ??= read))
                {
                    throw new StreamCoordException(
                        ErrorCode.InconsistentTopicId,
                        $"Topic '{topic}' was deleted and created again while a key's records were read. Read them again."
                    );
                }
                yield return record;
            }
            if (page.Resume is null || (query.RecordsMax > 0 && page.Records.Count >= query.RecordsMax))
            {
                yield break;
            }
            query = query with { From = page.Resume, RecordsMax = Math.Max(query.RecordsMax - page.Records.Count, 0) };
        }
    }

    /// <summary>Returns the first records that a query selects: at least one, unless there is none.</summary>
    /// <param name="partition">The key's partition.</param>
    /// <param name="query">The query.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<KeyPage> ReadPageAsync(TopicPartition partition, KeyQuery query, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(query.RecordsMax);
        ArgumentOutOfRangeException.ThrowIfNegative(query.From?.Value ?? 0, "query.From");
        query = query.RecordsMax > KeyQuery.RecordsLimit ? query with { RecordsMax = KeyQuery.RecordsLimit } : query;
        KeyResult result = await ReadSomeAsync(partition, query, cancellationToken).ConfigureAwait(false);
        List<ConsumedRecord> records = [];
        for (ReadOnlyMemory<byte> rest = result.Batches; !rest.IsEmpty; )
        {
            records.Add(Take(partition, result, ref rest));
        }
        return new KeyPage(records, result.Resume);
    }

    /// <summary>Returns a key's last record in each partition that has the key, ordered by partition.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="key">The key.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<IReadOnlyList<ConsumedRecord>> FindAsync(
        string topic,
        ReadOnlyMemory<byte> key,
        CancellationToken cancellationToken = default
    )
    {
        var query = KeyQuery.Latest(key);
        var reads = new Task<ConsumedRecord?>[await _calls.CountPartitionsAsync(topic, cancellationToken).ConfigureAwait(false)];
        for (int partition = 0; partition < reads.Length; partition++)
        {
            reads[partition] = ReadFirstAsync(new TopicPartition(topic, partition), query, cancellationToken);
        }
        List<ConsumedRecord> found = new(1);
        foreach (ConsumedRecord? last in await Task.WhenAll(reads).ConfigureAwait(false))
        {
            if (last is { } record)
            {
                found.Add(record);
            }
        }
        return found;
    }

    private async Task<ConsumedRecord?> FindOnlyAsync(string topic, ReadOnlyMemory<byte> key, CancellationToken cancellationToken) =>
        await FindAsync(topic, key, cancellationToken).ConfigureAwait(false) switch
        {
            [] => null,
            [var only] => only,
            var several => Choose(topic, several),
        };

    // A partition in which the key is deleted does not count, so that a tombstone corrects a write to a wrong partition.
    private static ConsumedRecord Choose(string topic, IReadOnlyList<ConsumedRecord> several) =>
        several.Where(record => record.Value is not null).ToArray() switch
        {
            [] => several.MaxBy(record => record.TimestampMs),
            [var only] => only,
            var values => throw new AmbiguousKeyException(topic, [.. values.Select(record => record.Partition.Partition)]),
        };

    private async ValueTask<TopicPartition?> LocateAsync(
        string topic,
        ReadOnlyMemory<byte> key,
        int? partition,
        CancellationToken cancellationToken
    ) =>
        partition is { } named
            ? new TopicPartition(topic, named)
            : (await FindOnlyAsync(topic, key, cancellationToken).ConfigureAwait(false))?.Partition;

    private async Task<ConsumedRecord?> ReadFirstAsync(TopicPartition partition, KeyQuery query, CancellationToken cancellationToken)
    {
        KeyResult result = await ReadSomeAsync(partition, query, cancellationToken).ConfigureAwait(false);
        ReadOnlyMemory<byte> batches = result.Batches;
        return batches.IsEmpty ? null : Take(partition, result, ref batches);
    }

    // The leader bounds the work of one call, so a result can be empty although records follow.
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<KeyResult> ReadSomeAsync(TopicPartition partition, KeyQuery query, CancellationToken cancellationToken)
    {
        while (true)
        {
            KeyResult result = await _calls.ReadAsync(partition, query, cancellationToken).ConfigureAwait(false);
            if (!result.Batches.IsEmpty || result.Resume is null)
            {
                return result;
            }
            query = query with { From = result.Resume };
        }
    }

    private static ConsumedRecord Take(TopicPartition partition, KeyResult source, ref ReadOnlyMemory<byte> batches)
    {
        // The batches are not compressed, so the record outlives the cursor.
        using var cursor = new RecordCursor(batches);
        if (!cursor.MoveNext(out RecordSlice record))
        {
            throw new StreamCoordException(
                ErrorCode.CorruptMessage,
                $"A record that {partition} returned for a key cannot be read: {cursor.Problem}. Verify the partition."
            );
        }
        batches = batches[cursor.Header.SizeBytes..];
        return new ConsumedRecord(partition, record, source);
    }
}
