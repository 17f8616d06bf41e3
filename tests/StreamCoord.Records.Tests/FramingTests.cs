namespace StreamCoord.Records.Tests;

/// <summary>A new batch must be one that Kafka's Java client can decompress. A stored one is read as far as our decoders can.</summary>
public sealed class FramingTests
{
    public static TheoryData<string> Readable => [.. Framings.Readable.Keys];

    public static TheoryData<string> Unreadable => [.. Framings.Unreadable.Keys];

    [Theory]
    [MemberData(nameof(Readable))]
    public void What_Java_reads_is_accepted_and_kept(string name)
    {
        byte[] batch = Framings.Readable[name].Apply(Batches.Sample());

        Assert.Equal("", BatchValidator.Check(batch, new BatchRules()).Message);
        Assert.Null(BatchRewriter.TryReframe(batch));
    }

    [Theory]
    [MemberData(nameof(Unreadable))]
    public void What_Java_cannot_read_is_refused(string name)
    {
        BatchProblem problem = BatchValidator.Check(Framings.Unreadable[name].Apply(Batches.Sample()), new BatchRules()).Problem;

        Assert.True(problem is BatchProblem.UnreadableByJava or BatchProblem.BadCompression, $"{problem}");
    }

    [Theory]
    [InlineData("lz4, linked blocks", "linked blocks")]
    [InlineData("zstd, window of 256 MiB", "128 MiB")]
    public void A_refused_setting_is_named_and_a_stored_batch_with_it_is_read_and_can_be_reframed(string name, string cause)
    {
        byte[] batch = Framings.Unreadable[name].Apply(Batches.Sample());

        BatchCheckResult check = BatchValidator.Check(batch, new BatchRules());
        byte[] reframed = BatchRewriter.TryReframe(batch)!;

        Assert.Equal(ErrorCode.InvalidRecord, check.Error);
        Assert.Contains(cause, check.Message, StringComparison.Ordinal);
        Assert.Equal(BatchProblem.None, BatchValidator.CheckStored(batch));
        Assert.Equal(RecordsOf(Batches.Sample()), RecordsOf(batch));
        Assert.Equal(RecordsOf(Batches.Sample()), RecordsOf(reframed));
        Assert.Equal("", BatchValidator.Check(reframed, new BatchRules()).Message);
    }

    private static IEnumerable<string> RecordsOf(byte[] batch) => Batches.Read(batch).Select(record => $"{record}");
}
