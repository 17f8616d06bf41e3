using System.Buffers.Binary;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Records;

namespace StreamCoord.Conformance.Tests.Kafka.Paired.Comparing;

/// <summary>
/// Pairs the ids that Kafka chose with those that the silo chose in their place. An id has one partner, so a broker that reuses or
/// changes an id differs from one that does not. Not thread-safe.
/// </summary>
internal sealed class Aliases
{
    private const int ProducerIdAt = 43;

    private readonly Dictionary<(string Kind, object Id), object> _ours = [];
    private readonly Dictionary<(string Kind, object Id), object> _kafkas = [];

    // For each member of a consumer group, the silo's epoch for each of Kafka's.
    private readonly Dictionary<string, SortedList<int, int>> _epochs = [];

    public void PairEpochs(ConsumerGroupHeartbeatResponse kafka, ConsumerGroupHeartbeatResponse ours)
    {
        if (kafka is { MemberId: { } member, MemberEpoch: > 0 })
        {
            SortedList<int, int> paired = _epochs.GetValueOrDefault(member) ?? [];
            // Higher epochs are those of a group that was deleted.
            _epochs[member] = new(paired.Where(pair => pair.Key < kafka.MemberEpoch).ToDictionary())
            {
                [kafka.MemberEpoch] = ours.MemberEpoch,
            };
        }
    }

    /// <summary>Pairs two values of a field. False if one is no id, or has another partner.</summary>
    public bool TryPair(string field, object? kafka, object? ours)
    {
        if (KindOf(field, kafka) is not { } kind || KindOf(field, ours) is null)
        {
            return false;
        }
        if (_ours.TryGetValue((kind, kafka!), out object? partner))
        {
            return partner.Equals(ours);
        }
        return _kafkas.TryAdd((kind, ours!), kafka!) && _ours.TryAdd((kind, kafka!), ours!);
    }

    /// <summary>Kafka's id for one of the silo's. Any other value is returned as it is.</summary>
    public object? ToKafkas(string field, object? ours) =>
        KindOf(field, ours) is { } kind ? _kafkas.GetValueOrDefault((kind, ours!), ours!) : ours;

    /// <summary>Replaces Kafka's ids in a request with the silo's. Returns whether each had a partner.</summary>
    public bool Translate(object request)
    {
        bool isComplete = true;
        SortedList<int, int>? epochs = _epochs.GetValueOrDefault(MemberOf(request) ?? "");
        Fields.Rewrite(request, Replace);
        return isComplete;

        object Replace(string field, object value)
        {
            if (field == "Records" && value is ReadOnlyMemory<byte> records && BatchHeader.TryRead(records.Span, out BatchHeader header))
            {
                return header.HasProducer ? WithProducer(records, (long)Replace("ProducerId", header.ProducerId)) : value;
            }
            if (field is "MemberEpoch" or "GenerationIdOrMemberEpoch" or "GenerationId" && value is int epoch and > 0 && epochs is not null)
            {
                return Translate(epoch, epochs, isOfCommit: field != "MemberEpoch");
            }
            if (KindOf(field, value) is not { } kind)
            {
                return value;
            }
            isComplete &= _ours.TryGetValue((kind, value), out object? partner);
            return partner ?? value;
        }
    }

    public static bool IsId(string field, object? value) => KindOf(field, value) is not null;

    // An older epoch in a commit stands for what the member held then. Any other keeps its distance from the member's last.
    private static int Translate(int epoch, SortedList<int, int> paired, bool isOfCommit)
    {
        (int kafkas, int ours) = paired.Last();
        int translated = isOfCommit && epoch < kafkas ? paired.LastOrDefault(pair => pair.Key <= epoch).Value : epoch - kafkas + ours;
        return translated > 0 ? translated : int.MaxValue;
    }

    private static string? MemberOf(object request) =>
        request switch
        {
            ConsumerGroupHeartbeatRequest beat => beat.MemberId,
            OffsetCommitRequest commit => commit.MemberId,
            TxnOffsetCommitRequest commit => commit.MemberId,
            OffsetFetchRequest { Groups: [var group, ..] } => group.MemberId,
            _ => null,
        };

    private static ReadOnlyMemory<byte> WithProducer(ReadOnlyMemory<byte> batch, long producerId)
    {
        byte[] changed = batch.ToArray();
        BinaryPrimitives.WriteInt64BigEndian(changed.AsSpan(ProducerIdAt), producerId);
        BatchPatch.WriteCrc(changed);
        return changed;
    }

    // The values that mean "none" are not ids, and must be equal.
    private static string? KindOf(string field, object? value) =>
        (field, value) switch
        {
            (_, Guid id) when id != Guid.Empty => "uuid",
            ("ProducerId" or "V3AndBelowProducerId" or "ProducerIdFilters", long and >= 0) => "producer",
            ("MemberId" or "Leader", string { Length: > 1 }) => "member",
            ("SessionId", int and not 0) => field,
            ("Port", int and > 0) or ("ClusterId", string { Length: > 0 }) => field,
            ("LogDir" or "Path", string { Length: > 0 }) => "directory",
            _ => null,
        };
}
