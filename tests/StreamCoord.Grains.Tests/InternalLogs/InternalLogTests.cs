using System.Buffers.Binary;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Grains.Tests.InternalLogs;

/// <summary>Reads from a scripted leader. A result lists the visited offsets, the resets and the error, if any.</summary>
public sealed class InternalLogTests
{
    private static readonly ReadRules Strict = new();

    private static readonly ReadRules Patient = new()
    {
        Retries = new(error => error != ErrorCode.CorruptMessage, new(TimeProvider.System, TimeSpan.MaxValue, PauseMs: 0)),
    };

    [Fact]
    public async Task Read_BeginsInsideABatch_AndIgnoresLaterAppends() =>
        Assert.Equal("1 2 3", await ReadAsync(Strict, 1, null, Batch(0, end: 4), Batch(2, end: 100)));

    [Fact]
    public async Task Damage_FailsTheRead_UnlessItMayBeSkipped()
    {
        FetchReply damage = Reply(ErrorCode.CorruptMessage, end: 6) with { SkipTo = new Offset(4) };

        Assert.Equal("0 1 CorruptMessage", await ReadAsync(Patient, 0, null, Batch(0, end: 6), damage));
        Assert.Equal("0 1 4 5", await ReadAsync(new() { SkipsDamage = true }, 0, null, Batch(0, end: 6), damage, Batch(4, end: 6)));
    }

    [Fact]
    public async Task DeletedRecords_AreSkipped_AndReported() =>
        Assert.Equal("reset 4 5", await ReadAsync(Strict, 0, 6, Reply(ErrorCode.OffsetOutOfRange, end: 6, start: 4), Batch(4, end: 6)));

    [Fact]
    public async Task AShortenedLog_IsReadAgain_UnlessTheReadMustReachAnOffset()
    {
        FetchReply shortened = Reply(ErrorCode.OffsetOutOfRange, end: 2);

        Assert.Equal("4 5 reset 0 1", await ReadAsync(Strict, 4, null, Batch(4, end: 9), shortened, Batch(0, end: 2)));
        Assert.Equal("4 5 OffsetOutOfRange", await ReadAsync(Strict, 4, 9, Batch(4, end: 9), shortened));
    }

    [Fact]
    public async Task MissingLastRecords_EndTheRead_UnlessItMustReachThem()
    {
        Assert.Equal("", await ReadAsync(Strict, 0, null, Reply(ErrorCode.None, end: 2)));
        Assert.Equal("OffsetNotAvailable", await ReadAsync(Strict, 0, 2, Reply(ErrorCode.None, end: 2)));
        Assert.Equal("0 1", await ReadAsync(Patient, 0, 2, Reply(ErrorCode.None, end: 0), Batch(0, end: 2)));
    }

    [Fact]
    public async Task ALeaderChange_IsAwaited_UpToTheLimit()
    {
        FetchReply moved = Reply(ErrorCode.NotLeaderOrFollower, end: -1);
        var hasty = new ReadRules { Retries = Patient.Retries! with { Retry = new(TimeProvider.System, TimeSpan.Zero, PauseMs: 0) } };

        Assert.Equal("0 1", await ReadAsync(Patient, 0, null, null, moved, Batch(0, end: 2)));
        Assert.Equal("NotLeaderOrFollower", await ReadAsync(hasty, 0, 0, moved));
    }

    [Fact]
    public async Task AnAppendThatTimedOut_KeepsItsBytes_WhenTheCallerReusesItsBuffer()
    {
        byte[] buffer = [1, 2, 3];
        (Memory<byte> Bytes, RequiredAcks Acks, LeaderEpoch? Epoch) sent = default;
        var log = new InternalLog(_ => throw new NotSupportedException(), TimeOut, Fail);

        await Assert.ThrowsAsync<IOException>(() => log.AppendAsync(buffer, new LeaderEpoch(7)));
        Array.Clear(buffer);

        Assert.Equal([1, 2, 3], sent.Bytes.ToArray());
        Assert.Equal((RequiredAcks.All, new LeaderEpoch(7)), (sent.Acks, sent.Epoch!.Value));

        Task<AppendReply> TimeOut(AppendRequest request)
        {
            sent = (request.Data.Bytes, request.Acks, request.Term);
            return Task.FromException<AppendReply>(new TimeoutException());
        }
    }

    private static LogFailure Fail => (error, _, cause) => new IOException(error.ToString(), cause);

    private static FetchReply Reply(ErrorCode error, long end, long start = 0) =>
        new(error, null, RecordData.Empty, new Offset(end), new Offset(start), Offset.None);

    // Two records.
    private static FetchReply Batch(long baseOffset, long end)
    {
        using var builder = new RecordBatchBuilder();
        builder.Append(0, NullableBytes.Null, NullableBytes.Null);
        builder.Append(0, NullableBytes.Null, NullableBytes.Null);
        RecordData data = builder.Build();
        BinaryPrimitives.WriteInt64BigEndian(data.Bytes.Span, baseOffset);
        return Reply(ErrorCode.None, end) with { Data = data };
    }

    // A null reply is a call that times out.
    private static async Task<string> ReadAsync(ReadRules rules, long from, long? to, params FetchReply?[] replies)
    {
        Queue<FetchReply?> left = new(replies);
        List<string> seen = [];
        var log = new InternalLog(
            _ => Task.FromResult(left.Dequeue() ?? throw new TimeoutException()),
            _ => throw new NotSupportedException(),
            Fail
        )
        {
            Rules = rules,
        };
        try
        {
            await foreach (LogChunk chunk in log.ReadAsync(new Offset(from), to is { } end ? new Offset(end) : null))
            {
                seen.AddRange(chunk.IsReset ? ["reset"] : []);
                log.Visit(chunk, (in _, in record) => seen.Add($"{record.Offset}"));
            }
        }
        catch (IOException failure)
        {
            seen.Add(failure.Message);
        }
        Assert.Empty(left);
        return string.Join(' ', seen);
    }
}
