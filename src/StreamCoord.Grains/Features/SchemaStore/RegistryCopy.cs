using System.Text.Json;
using StreamCoord.Records;
using StreamCoord.Schemas.Registry;

namespace StreamCoord.Grains.SchemaStore;

/// <summary>Another registry, such as a backup's or that of a mirror's source, as its topic describes it. Pure; not thread-safe.</summary>
internal sealed class RegistryCopy
{
    public RegistryState State { get; } = new();

    /// <summary>Takes the batches of the registry's topic in their order.</summary>
    public void Take(ReadOnlySpan<byte> bytes)
    {
        for (var batches = new BatchSequence(bytes); batches.MoveNext(out BatchHeader header, out ReadOnlySpan<byte> batch); )
        {
            using var records = new RecordReader(batch);
            while (!header.IsControl && records.MoveNext(out RecordView record))
            {
                Apply(record);
            }
        }
    }

    private void Apply(in RecordView record)
    {
        try
        {
            RegistryRecord parsed = RegistryRecord.Parse(record.Key.Span, record.Value.Span);
            if (!parsed.HasLostRace(record.Offset.Value))
            {
                State.Apply(parsed, record.TimestampMs);
            }
        }
        catch (Exception failure) when (failure is JsonException or RegistryException)
        {
            // The registry has skipped this record too.
        }
    }
}
