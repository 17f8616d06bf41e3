using System.Globalization;
using System.Text;
using StreamCoord.Api.Models;
using StreamCoord.Groups;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Security;
using StreamCoord.Shares;

namespace StreamCoord.Gateway.Http.Queues;

/// <summary>
/// Appends a group's dead letters to their partitions again, marked for that group alone. It reads them as the share group GROUP.redrive,
/// so an interrupted redrive can go on, and a second one takes only new letters.
/// </summary>
internal sealed class RedriveResource(IGrainFactory grains, ISharePartitions shares, TimeProvider time)
{
    private const int BytesMax = 1024 * 1024;

    private long _redriven;
    private long _missing;

    public async Task<RedriveResult> PostAsync(HttpContext context)
    {
        string group = RequestParameters.Group(context);
        string reader = $"{group}.redrive";
        SharedTopic letters = await shares.FindTopicAsync(shares.SettingsOf(group).DeadLetterTopic ?? "")
            ?? throw new RequestException(GatewayErrors.InvalidRequest($"Group '{group}' has no dead letter topic."));
        context.RequireTopic(AclOperation.Read, letters.Name);
        context.RequireGroup(AclOperation.Read, reader);
        foreach (SharePartitionId partition in letters.Partitions)
        {
            // A record that fails again at once must not go round forever.
            OffsetReply end = await TopicLookup.Leader(grains, letters.Name, partition.Partition).FindOffset(OffsetTimestamps.Latest);
            RequestException.ThrowIfFailed(end.Error, end.Message);
            while (await TryRedriveSomeAsync(context, reader, partition, end.Offset))
            {
                context.RequestAborted.ThrowIfCancellationRequested();
            }
        }
        return new(_redriven, _missing);
    }

    private async Task<bool> TryRedriveSomeAsync(HttpContext context, string reader, SharePartitionId partition, Offset end)
    {
        var request = new TakeRequest($"{Guid.NewGuid()}", 50, BytesMax, 0) { StartsAtEarliest = true };
        if (await shares.TakeAsync(reader, [partition], request, context.RequestAborted) is not [var taken])
        {
            return false;
        }
        RequestException.ThrowIfFailed(taken.Error, taken.Message);
        using RecordData data = taken.Data;
        RecordSlice[] letters = [.. taken.Read().Select(each => each.Record)];
        int done = 0;
        GroupReply noted;
        try
        {
            for (; done < letters.Length && letters[done].Offset < end; done++)
            {
                await RedriveAsync(context, letters[done]);
            }
        }
        finally
        {
            noted = await shares.AcknowledgeAsync(
                reader,
                partition,
                request.MemberId,
                [
                    .. letters.Select(
                        (letter, i) =>
                            new Acknowledgement(
                                letter.Offset.Value,
                                letter.Offset.Value,
                                i < done ? AcknowledgeType.Accept : AcknowledgeType.Return
                            )
                    ),
                ]
            );
        }
        RequestException.ThrowIfFailed(noted.Error, noted.Message);
        return done == letters.Length;
    }

    private async Task RedriveAsync(HttpContext context, RecordSlice letter)
    {
        string group = RequestParameters.Group(context);
        if (Fact(letter, "group") != group)
        {
            return;
        }
        // Anyone who can write to the dead letter topic can forge these headers.
        string topic = Fact(letter, "topic") ?? "";
        context.RequireTopic(AclOperation.Write, topic);
        if (
            (await shares.FindTopicAsync(topic))?.Find((int)Number(letter, "partition")) is not { } source
            || (Fact(letter, "timestamp") is null ? letter : await FindOriginalAsync(source, letter)) is not { } record
        )
        {
            _missing++;
            return;
        }
        RecordData batch = DeadLetterBatch.Of(
            record,
            [new(QueueHeaders.OnlyGroup, Encoding.UTF8.GetBytes(group))],
            time.GetUtcNow().ToUnixTimeMilliseconds()
        );
        AppendReply reply = await TopicLookup.Leader(grains, topic, source.Partition).Append(new(batch, RequiredAcks.All));
        RequestException.ThrowIfFailed(reply.Error, reply.Message);
        batch.Dispose();
        _redriven++;
    }

    // A letter without a copy has its record's timestamp, because a recreated topic reuses offsets.
    private async Task<RecordSlice?> FindOriginalAsync(SharePartitionId source, RecordSlice letter)
    {
        var offset = new Offset(Number(letter, "offset"));
        FetchReply reply = await TopicLookup.Leader(grains, source.Topic, source.Partition).Fetch(new(offset, 1, 0));
        RequestException.ThrowIfFailed(reply.Error == ErrorCode.OffsetOutOfRange ? ErrorCode.None : reply.Error, reply.Message);
        for (var records = new RecordCursor(reply.Data.Bytes); records.MoveNext(out RecordSlice record); )
        {
            if (record.Offset == offset && record.TimestampMs == Number(letter, "timestamp"))
            {
                return record;
            }
        }
        return null;
    }

    private static string? Fact(RecordSlice letter, string name) =>
        letter.Headers.FindLast(Encoding.UTF8.GetBytes(QueueHeaders.DeadLetter + name)) is { IsNull: false } value
            ? Encoding.UTF8.GetString(value.Span)
            : null;

    private static long Number(RecordSlice letter, string name) =>
        long.TryParse(Fact(letter, name), CultureInfo.InvariantCulture, out long number) ? number : -1;
}
