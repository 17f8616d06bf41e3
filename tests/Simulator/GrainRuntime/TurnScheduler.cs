using System.Runtime.CompilerServices;

namespace StreamCoord.Simulator.GrainRuntime;

/// <summary>Runs an activation's turns in order. Some wait a moment, as on a busy machine, so that other work gets in between.</summary>
internal sealed class TurnScheduler(IGrainContext activation, SimulatedProcess process) : TaskScheduler, IThreadPoolWorkItem
{
    private const string RuntimeContext = "Orleans.Runtime.RuntimeContext, Orleans.Core.Abstractions";
    private const int LatePercent = 3;

    // The first turn is scheduled or running.
    private readonly Queue<Task> _turns = [];
    private bool _isInTurn;

    public Task RunAsync(Func<Task> work) => Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.None, this).Unwrap();

    public void Execute()
    {
        if (!process.IsAlive)
        {
            return;
        }
        // The constructor of Grain finds its activation there.
        SetExecutionContext(null, activation, out IGrainContext? outer);
        _isInTurn = true;
        TryExecuteTask(_turns.Peek());
        _isInTurn = false;
        ResetExecutionContext(null, outer);
        _turns.Dequeue();
        if (_turns.Count > 0)
        {
            ScheduleNext();
        }
    }

    protected override void QueueTask(Task task)
    {
        _turns.Enqueue(task);
        if (_turns.Count == 1)
        {
            ScheduleNext();
        }
    }

    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) =>
        _isInTurn && !taskWasPreviouslyQueued && TryExecuteTask(task);

    protected override IEnumerable<Task> GetScheduledTasks() => _turns;

    private void ScheduleNext()
    {
        if (process.World.Chance(LatePercent))
        {
            process.After(process.World.Between(0, process.World.Pick(1, 1, 50)), Execute);
        }
        else
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }

    [UnsafeAccessor(UnsafeAccessorKind.StaticMethod)]
    private static extern void SetExecutionContext(
        [UnsafeAccessorType(RuntimeContext)] object? type,
        IGrainContext next,
        out IGrainContext? previous
    );

    [UnsafeAccessor(UnsafeAccessorKind.StaticMethod)]
    private static extern void ResetExecutionContext([UnsafeAccessorType(RuntimeContext)] object? type, IGrainContext? previous);
}
