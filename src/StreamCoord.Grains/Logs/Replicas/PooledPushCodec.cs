using System.Buffers;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization.Buffers;
using Orleans.Serialization.Codecs;
using Orleans.Serialization.Configuration;
using Orleans.Serialization.GeneratedCodeHelpers;
using Orleans.Serialization.WireProtocol;
using StreamCoord.Memory;
using StreamCoord.Partitions;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Replaces the generated codec of <see cref="ReplicaPush"/>, with the same wire format. It reads the batches into pooled memory, which the
/// receiver must dispose. A new array for each push would keep the garbage collector busy with the large object heap. Thread-safe.
/// </summary>
internal sealed class PooledPushCodec(IFieldCodec<TopicId> topics, IFieldCodec<Push> pushes, IFieldCodec<RecordData> data)
    : IFieldCodec<ReplicaPush>
{
    /// <summary>Call it after Orleans has registered the generated codecs, because the last one for a type is used.</summary>
    public static IServiceCollection Register(IServiceCollection services) =>
        services.Configure<TypeManifestOptions>(types => types.Serializers.Add(typeof(PooledPushCodec)));

    public void WriteField<TBufferWriter>(ref Writer<TBufferWriter> writer, uint fieldIdDelta, Type? expectedType, ReplicaPush? value)
        where TBufferWriter : IBufferWriter<byte>
    {
        if (ReferenceCodec.TryWriteReferenceField(ref writer, fieldIdDelta, expectedType, value))
        {
            return;
        }
        writer.WriteStartObject(fieldIdDelta, expectedType, typeof(ReplicaPush));
        // Ends a record's constructor parameters. There are none, because they all have ids.
        writer.WriteEndBase();
        topics.WriteField(ref writer, 0, typeof(TopicId), value!.TopicId);
        Int32Codec.WriteField(ref writer, 1, value.Partition);
        pushes.WriteField(ref writer, 1, typeof(Push), value.Push);
        WriteBatches(ref writer, value.Data);
        writer.WriteEndObject();
    }

    public ReplicaPush ReadValue<TInput>(ref Reader<TInput> reader, Field field)
    {
        if (field.IsReference)
        {
            return ReferenceCodec.ReadReference<ReplicaPush, TInput>(ref reader, field)!;
        }
        uint reference = BeginObject(ref reader, field);
        reader.ConsumeEndBaseOrEndObject();
        (TopicId topicId, int partition, Push? push, RecordData? batches) = (default, 0, null, null);
        for (uint id = 0; TryReadHeader(ref reader, ref id, out Field member); )
        {
            switch (id)
            {
                case 0:
                    topicId = topics.ReadValue(ref reader, member);
                    break;
                case 1:
                    partition = Int32Codec.ReadValue(ref reader, member);
                    break;
                case 2:
                    push = pushes.ReadValue(ref reader, member);
                    break;
                case 3:
                    batches = member.IsReference ? data.ReadValue(ref reader, member) : ReadBatches(ref reader, member);
                    break;
                default:
                    reader.ConsumeUnknownField(member);
                    break;
            }
        }
        var result = new ReplicaPush(topicId, partition, push!, batches!);
        ReferenceCodec.RecordObject(reader.Session, result, reference);
        return result;
    }

    private void WriteBatches<TBufferWriter>(ref Writer<TBufferWriter> writer, RecordData batches)
        where TBufferWriter : IBufferWriter<byte>
    {
        if (writer.Output is not OutgoingFrame frame)
        {
            data.WriteField(ref writer, 1, typeof(RecordData), batches);
        }
        else if (!ReferenceCodec.TryWriteReferenceField(ref writer, 1, typeof(RecordData), batches))
        {
            writer.WriteStartObject(1, typeof(RecordData), typeof(RecordData));
            ReferenceCodec.MarkValueField(writer.Session);
            writer.WriteFieldHeaderExpected(0, WireType.LengthPrefixed);
            writer.WriteVarUInt32((uint)batches.Bytes.Length);
            writer.Commit();
            frame.Append(batches.Bytes);
            writer.WriteEndObject();
        }
    }

    private static RecordData ReadBatches<TInput>(ref Reader<TInput> reader, Field field)
    {
        uint reference = BeginObject(ref reader, field);
        RecordData result = RecordData.Empty;
        for (uint id = 0; TryReadHeader(ref reader, ref id, out Field member); )
        {
            if (id == 0)
            {
                result = ReadBytes(ref reader, member);
            }
            else
            {
                reader.ConsumeUnknownField(member);
            }
        }
        ReferenceCodec.RecordObject(reader.Session, result, reference);
        return result;
    }

    private static RecordData ReadBytes<TInput>(ref Reader<TInput> reader, Field field)
    {
        field.EnsureWireType(WireType.LengthPrefixed);
        ReferenceCodec.MarkValueField(reader.Session);
        uint sizeBytes = reader.ReadVarUInt32();
        if (sizeBytes > reader.Length - reader.Position)
        {
            throw new InvalidDataException($"A push declares {sizeBytes} bytes of batches, which is more than its message has.");
        }
        if (sizeBytes == 0)
        {
            return RecordData.Empty;
        }
        var batches = new RecordData(ByteArrays.RentOwned((int)sizeBytes), (int)sizeBytes);
        reader.ReadBytes(batches.Bytes.Span);
        return batches;
    }

    private static uint BeginObject<TInput>(ref Reader<TInput> reader, Field field)
    {
        field.EnsureWireTypeTagDelimited();
        return ReferenceCodec.CreateRecordPlaceholder(reader.Session);
    }

    private static bool TryReadHeader<TInput>(ref Reader<TInput> reader, ref uint id, out Field member)
    {
        member = reader.ReadFieldHeader();
        id += member.IsEndBaseOrEndObject ? 0 : member.FieldIdDelta;
        return !member.IsEndBaseOrEndObject;
    }
}
