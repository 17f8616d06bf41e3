using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using System.Text.Json;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Schemas.Formats;
using StreamCoord.Schemas.Payloads;
using StreamCoord.Schemas.Registry;
using StreamCoord.Tables.Translation;

namespace StreamCoord.Tables.Tests.Harness;

/// <summary>A topic and its schemas in memory. Each call first passes a gate, which may delay or fail it.</summary>
internal sealed class MemoryTopic(int partitions, Func<Task> gate) : ITableTopic
{
    public const string Name = "orders";

    private readonly SchemaParser _parser = new(new SchemaOptions());
    private RegistryState _registry = new();

    public MemoryPartition[] Partitions { get; } = [.. Enumerable.Range(0, partitions).Select(_ => new MemoryPartition())];

    /// <summary>Registers a schema under the topic's subject without a check of compatibility, and returns its id.</summary>
    public int Register(string text, SchemaType type = SchemaType.Avro, string subject = $"{Name}-value")
    {
        int id = _registry.All.Count() + 1;
        _registry = _registry.Copy();
        _registry.Apply(RegistryRecord.Put(new SchemaVersion(subject, id, id, Encoding.UTF8.GetBytes(text), type)), 0);
        return id;
    }

    public void DeleteSubjects() => _registry = new();

    /// <summary>Encodes a value as a registry's serializer does.</summary>
    public byte[] Encode(int id, string json, string? message = null)
    {
        var payload = new ArrayBufferWriter<byte>();
        _parser
            .Parse(_registry, new SchemaId(id, null).FindAll(_registry)[0])
            .Encode(JsonElement.Parse(json), payload, message, JsonStyle.Readable);
        return Frame(id, payload.WrittenSpan);
    }

    public static byte[] Frame(int id, ReadOnlySpan<byte> payload)
    {
        byte[] value = [0, 0, 0, 0, 0, .. payload];
        BinaryPrimitives.WriteInt32BigEndian(value.AsSpan(1), id);
        return value;
    }

    public PartitionDescription[] Describe() => [.. Partitions.Select(partition => partition.Describe())];

    public async Task<FetchReply> FetchAsync(int partition, Offset from, int maxBytes)
    {
        await gate();
        return Partitions[partition].Fetch(from, maxBytes);
    }

    public async Task<EpochEndReply> FindEpochEndAsync(int partition, LeaderEpoch epoch, LeaderEpoch currentEpoch)
    {
        await gate();
        return Partitions[partition].FindEpochEnd(epoch);
    }

    public async Task<TopicSchemas> SyncSchemasAsync()
    {
        await gate();
        return new(
            new(_registry, _parser, Name, isKey: true, SubjectStrategy.TopicName),
            new(_registry, _parser, Name, isKey: false, SubjectStrategy.TopicName)
        );
    }
}

/// <summary>A record as a consumer gets it.</summary>
internal sealed record Written(long Offset, string? Key, byte[]? Value);

/// <summary>A log with at most one open transaction.</summary>
internal sealed class MemoryPartition
{
    private const long ProducerId = 7;

    private readonly List<(BatchHeader Header, byte[] Bytes)> _batches = [];
    private readonly List<(AbortedTransaction Transaction, long End)> _aborted = [];
    private readonly List<Written> _open = [];

    /// <summary>What a consumer with read_committed gets, once the open transaction has ended.</summary>
    public List<Written> Committed { get; } = [];

    public long Start { get; set; }

    public int Epoch { get; set; }

    public long End => _batches is [.., var last] ? last.Header.NextOffset.Value : 0;

    public void Append(
        IEnumerable<(string? Key, byte[]? Value)> records,
        bool inTransaction = false,
        long timestampMs = 1_000,
        params RecordHeader[] headers
    )
    {
        using var builder = new RecordBatchBuilder
        {
            BaseOffset = new(End),
            LeaderEpoch = new(Epoch),
            IsTransactional = inTransaction,
        };
        (builder.ProducerId, builder.ProducerEpoch, builder.BaseSequence) = inTransaction ? (ProducerId, (short)0, 0) : (-1, (short)-1, -1);
        foreach ((string? key, byte[]? value) in records)
        {
            (inTransaction ? _open : Committed).Add(new(End + builder.RecordCount, key, value));
            builder.Append(timestampMs, key is null ? null : Encoding.Latin1.GetBytes(key), value, headers);
        }
        Add(builder.Build());
    }

    public void EndTransaction(bool commits)
    {
        if (_open is [var first, ..])
        {
            _aborted.AddRange(commits ? [] : [(new(ProducerId, new(first.Offset)), End)]);
            Committed.AddRange(commits ? _open : []);
            Committed.Sort((one, other) => one.Offset.CompareTo(other.Offset));
            _open.Clear();
            RecordData marker = new TransactionMarker(commits, 0).ToBatch(ProducerId, 0, 0);
            BinaryPrimitives.WriteInt64BigEndian(marker.Bytes.Span, End);
            BinaryPrimitives.WriteInt32BigEndian(marker.Bytes.Span[12..], Epoch);
            Add(marker);
        }
    }

    /// <summary>Removes a batch, as compaction does.</summary>
    public void Compact(long offset) => _batches.RemoveAll(batch => batch.Header.BaseOffset.Value == offset);

    /// <summary>Elects a leader that lacks the batches from an offset on.</summary>
    public void ElectUncleanly(long end)
    {
        _batches.RemoveAll(batch => batch.Header.BaseOffset.Value >= end);
        Epoch++;
    }

    public PartitionDescription Describe() => new(ErrorCode.None, null, new(Epoch), new(Start), new(End), new(End), 0, 1);

    public FetchReply Fetch(Offset from, int maxBytes)
    {
        long stable = _open is [var first, ..] ? first.Offset : End;
        List<byte> bytes = [];
        foreach ((_, byte[] batch) in _batches.Where(each => each.Header.NextOffset > from && each.Header.BaseOffset.Value < stable))
        {
            if (bytes.Count > 0 && bytes.Count + batch.Length > maxBytes)
            {
                break;
            }
            bytes.AddRange(batch);
        }
        return from.Value < Start
            ? new(ErrorCode.OffsetOutOfRange, "It was deleted.", RecordData.Empty, new(End), new(Start), Offset.None)
            : new(ErrorCode.None, null, new RecordData(bytes.ToArray()), new(End), new(Start), Offset.None)
            {
                Aborted = [.. _aborted.Where(each => each.End >= from.Value).Select(each => each.Transaction)],
            };
    }

    public EpochEndReply FindEpochEnd(LeaderEpoch epoch) =>
        new(
            ErrorCode.None,
            null,
            epoch,
            new(
                _batches
                    .Where(each => each.Header.LeaderEpoch.Value > epoch.Value)
                    .Select(each => each.Header.BaseOffset.Value)
                    .FirstOrDefault(End)
            )
        );

    private void Add(RecordData batch)
    {
        using (batch)
        {
            Assert.True(BatchHeader.TryRead(batch.Bytes.Span, out BatchHeader header));
            _batches.Add((header, batch.Bytes.ToArray()));
        }
    }
}
