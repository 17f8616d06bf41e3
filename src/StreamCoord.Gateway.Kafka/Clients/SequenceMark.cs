using System.Buffers.Binary;

namespace StreamCoord.Gateway.Kafka.Clients;

/// <summary>A batch's place among those of its producer. Without a producer, all are -1, so no such batch is after another.</summary>
internal readonly record struct SequenceMark(long ProducerId, short Epoch, int Sequence)
{
    // Positions in a batch's header. The log validates the batch.
    private const int ProducerIdAt = 43;
    private const int EpochAt = 51;
    private const int SequenceAt = 53;

    public static SequenceMark Of(ReadOnlySpan<byte> batch) =>
        batch.Length < SequenceAt + sizeof(int) || BinaryPrimitives.ReadInt64BigEndian(batch[ProducerIdAt..]) is not (>= 0 and var id)
            ? new(-1, -1, -1)
            : new(id, BinaryPrimitives.ReadInt16BigEndian(batch[EpochAt..]), BinaryPrimitives.ReadInt32BigEndian(batch[SequenceAt..]));

    /// <summary>Whether this batch cannot be the producer's first, given that it has sent the other. A new epoch starts at 0.</summary>
    public bool IsAfter(SequenceMark other) =>
        ProducerId == other.ProducerId && (Epoch == other.Epoch ? Sequence > other.Sequence : Epoch > other.Epoch && Sequence > 0);
}
