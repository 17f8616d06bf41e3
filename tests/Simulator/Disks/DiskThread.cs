using StreamCoord.Log.Scheduling;
using StreamCoord.Log.Storage;

namespace StreamCoord.Simulator.Disks;

/// <summary>
/// Runs a process's disk work, one item at a time. A second thread could block on a lock that a suspended one holds, so this one stands in
/// for all of a log's pools.
/// </summary>
/// <remarks>
/// Most items run within one event. Some run as coroutines, so that time passes in their flushes; all do while the disk hangs or
/// has a budget.
/// </remarks>
internal sealed class DiskThread(SimulatedProcess process, Drive drive) : IoThreads
{
    private const int SuspendingPercent = 15;

    private readonly WorkQueue _queue = new(threadCount: 1);

    // The items that are queued or running.
    private int _count;

    public override int ThreadCount => 1;

    public override bool IsContended => _count > 1;

    public override bool HasIdleThread => _count == 0;

    public override bool TryPost(IIoWork work)
    {
        _queue.Add(work, work.Claim, TimeSpan.FromMicroseconds(process.World.NowUs));
        if (++_count == 1)
        {
            ScheduleNext();
        }
        return true;
    }

    public override void Yield() => process.World.Spend(microseconds: 100);

    // The process ends soon afterwards, and drops what is left.
    public override void Dispose() { }

    private void ScheduleNext() => process.After(process.World.Between(0.01, 0.3), () =>
        {
            if (drive.Hangs || drive.Budget is not null || process.World.Chance(SuspendingPercent))
            {
                Coroutine.Start(RunNext);
            }
            else
            {
                RunNext();
            }
        });

    private void RunNext()
    {
        QueuedWork next = _queue.TryTake()!.Value;
        using (DiskWork.As(next.Class))
        {
            next.Work.Run();
        }
        _queue.End(next);
        if (--_count > 0)
        {
            ScheduleNext();
        }
    }
}
