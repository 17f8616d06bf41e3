namespace StreamCoord.Grains.Figures;

/// <summary>The samples of the step that ends at a time: one record of the figures topic. See docs/internals/figures.md.</summary>
internal sealed record SampleFrame(long TimestampMs, IReadOnlyList<Sample> Samples)
{
    public const int FineStepMs = 10_000;
    public const int CoarseStepMs = 300_000;

    private const byte Version = 1;

    /// <summary>The end of the step that contains a time.</summary>
    public static long EndOfStep(long timestampMs, int stepMs) => (timestampMs + stepMs - 1) / stepMs * stepMs;

    /// <summary>Decodes all samples, or those of one key. Returns null for a malformed frame or another version.</summary>
    public static SampleFrame? TryDecode(ReadOnlySpan<byte> bytes, long? onlyKey = null)
    {
        if (bytes is not [Version, .. var rest])
        {
            return null;
        }
        using var reader = new BinaryReader(new MemoryStream(rest.ToArray()));
        try
        {
            long timestampMs = Next();
            List<Sample> samples = [];
            while (reader.BaseStream.Position < rest.Length)
            {
                var sample = new Sample(reader.ReadInt64(), Next(), Next(), Next(), Next(), Next());
                if (onlyKey is null || sample.Key == onlyKey)
                {
                    samples.Add(sample);
                }
            }
            return new SampleFrame(timestampMs, samples);
        }
        catch (Exception failure) when (failure is EndOfStreamException or FormatException)
        {
            return null;
        }

        long Next() => reader.Read7BitEncodedInt64();
    }

    public byte[] Encode()
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(Version);
        writer.Write7BitEncodedInt64(TimestampMs);
        foreach (Sample sample in Samples)
        {
            writer.Write(sample.Key);
            writer.Write7BitEncodedInt64(sample.Level);
            writer.Write7BitEncodedInt64(sample.OldestMs);
            writer.Write7BitEncodedInt64(sample.RecordsIn);
            writer.Write7BitEncodedInt64(sample.BytesIn);
            writer.Write7BitEncodedInt64(sample.BytesOut);
        }
        return bytes.ToArray();
    }
}
