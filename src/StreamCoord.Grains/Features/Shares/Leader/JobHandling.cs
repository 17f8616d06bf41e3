using StreamCoord.Clocks;
using StreamCoord.Groups.Shares;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Shares;

namespace StreamCoord.Grains.Shares;

/// <summary>
/// Serves one request of an operator for a share partition, including the records that no worker has asked for yet. Takes go on while it
/// reads. Called only by the grain.
/// </summary>
internal sealed class JobHandling(SharePartition core, ShareTerm term, RecordAdmission admission, TimeProvider time) : IDisposable
{
    private const int BytesMax = 4 * 1024 * 1024;
    private const int ScannedMax = 10_000;

    // A purge must not outlast its call. Beyond what it has read in this time, it counts offsets instead of jobs.
    private static readonly TimeSpan CountingMax = TimeSpan.FromSeconds(5);

    private readonly ShareReader _reader = new(term, 64 * 1024);
    private readonly IsolationLevel _isolation = core.Settings.Isolation;
    private readonly List<ListedJob> _jobs = [];

    // It becomes the reply's data.
    private PooledBuffer Bytes => field ??= new();

    private long ReadableEnd => term.Log.ReadableEnd(_isolation).Value;

    public async Task<JobList> ListAsync(JobQuery query)
    {
        (IReadOnlyList<ListedJob> tracked, long unread) = (core.List(query, time.Read()), Math.Max(core.End, query.From));
        long? next = null;
        foreach (ListedJob job in tracked)
        {
            Add(job, hasRecord: await _reader.SeekAsync(job.Offset, _isolation) == job.Offset && _reader.HasRecord);
            if (IsFull(query))
            {
                next = job.Offset + 1;
                break;
            }
        }
        next ??= query.States.Any(state => state is JobState.Ready or JobState.Waiting) ? await ListUnreadAsync(query, unread) : null;
        return new(ErrorCode.None, null, _jobs, new RecordData(Bytes, Bytes.WrittenBytes), next);
    }

    public async Task<JobChangeReply> ChangeAsync(JobChange change)
    {
        Dictionary<long, string> refusals = [];
        long end = Math.Min(ReadableEnd, change.End ?? long.MaxValue);
        if (change.Offsets is null)
        {
            long unread = change.Action == JobAction.Purge ? await PurgeUnreadAsync(end) : 0;
            return new(ErrorCode.None, null, unread + core.ChangeAll(change.Action, end, time.Read().SteadyMs, change.End), refusals);
        }
        long[] offsets = [.. change.Offsets.Distinct().Order()];
        await AdmitAsync(offsets.LastOrDefault(offset => offset < end, -1));
        foreach (long offset in offsets)
        {
            if ((offset < 0 || offset >= end ? "There is no such job." : core.Change(offset, change, time.Read().SteadyMs)) is { } refusal)
            {
                refusals[offset] = refusal;
            }
        }
        return new(ErrorCode.None, null, offsets.Length - refusals.Count, refusals);
    }

    /// <summary>
    /// Moves the group past unread offsets that are not its jobs: transaction markers, aborted records, and those of other groups. Returns
    /// true if it has arrived at a job, and false at the end, at a part of the log that cannot be read, or after many offsets.
    /// </summary>
    public async ValueTask<bool> SkipToJobAsync(long end)
    {
        try
        {
            for (int scanned = 0; core.End < end && scanned < ScannedMax; scanned++)
            {
                long from = core.End;
                core.SkipAfterRead(from, await _reader.SeekAsync(from, _isolation), term.Log.StartOffset.Value);
                if (_reader.HasRecord && _reader.Record.Offset.Value == core.End)
                {
                    if (admission.FindDueMs(_reader.Record, time.Read()) is not null)
                    {
                        return core.End < end;
                    }
                    core.Skip(core.End, core.End + 1);
                }
            }
        }
        catch (ShareException)
        {
            // The take that gets there reports it.
            term.RequireLease();
        }
        return false;
    }

    public void Dispose() => _reader.Dispose();

    private bool IsFull(JobQuery query) => _jobs.Count >= query.CountMax || Bytes.WrittenBytes >= BytesMax;

    // They are not admitted, because that would decide their order by key before the first worker starts.
    private async Task<long?> ListUnreadAsync(JobQuery query, long offset)
    {
        for (int scanned = 0; offset < ReadableEnd; scanned++)
        {
            if (scanned == ScannedMax || IsFull(query))
            {
                return offset;
            }
            offset = await _reader.SeekAsync(offset, _isolation);
            if (!_reader.HasRecord)
            {
                continue;
            }
            ClockReading now = time.Read();
            long? dueMs = admission.FindDueMs(_reader.Record, now);
            JobState state = dueMs > 0 ? JobState.Waiting : JobState.Ready;
            if (dueMs is not null && query.States.Contains(state))
            {
                Add(new(offset, state, 0, dueMs is 0 or long.MaxValue ? null : now.ToWallMs(dueMs.Value), null), hasRecord: true);
            }
            offset++;
        }
        return null;
    }

    private async Task<long> PurgeUnreadAsync(long end)
    {
        (long count, long begun) = (0, time.GetTimestamp());
        while (time.GetElapsedTime(begun) < CountingMax && await SkipToJobAsync(end))
        {
            count += core.PurgeUnread(_reader.Record.Offset.Value + 1);
        }
        return count;
    }

    private async Task AdmitAsync(long last)
    {
        while (core.End <= last && core.CanAdmit)
        {
            long from = core.End;
            core.SkipAfterRead(from, await _reader.SeekAsync(from, _isolation), term.Log.StartOffset.Value);
            if (_reader.HasRecord && _reader.Record.Offset.Value >= core.End)
            {
                admission.Admit(core, _reader.Record, time.Read());
            }
        }
    }

    private void Add(ListedJob job, bool hasRecord)
    {
        _jobs.Add(job);
        if (hasRecord)
        {
            using var builder = new RecordBatchBuilder { BaseOffset = _reader.Record.Offset };
            builder.AppendCopy(_reader.Record.TimestampMs, _reader.Record);
            builder.BuildInto(Bytes);
        }
    }
}
