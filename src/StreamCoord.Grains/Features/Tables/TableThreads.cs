using System.Collections.Concurrent;
using StreamCoord.Grains.Storage;

namespace StreamCoord.Grains.Tables;

/// <summary>
/// Runs the decoding and encoding of tables off the pool. A thread starts when none is idle, so a silo without tables has none, and the
/// slots of <see cref="TableServices"/> bound their number. They stay, because pooled arrays are cached by thread. Thread-safe.
/// </summary>
/// <remarks>The simulator derives from it, to run the work one step at a time.</remarks>
internal class TableThreads : IDisposable
{
    private readonly ConcurrentStack<BlockingThread> _idle = [];
    private volatile bool _isDisposed;

    public virtual async Task RunAsync(Action work)
    {
#pragma warning disable CA2000 // It goes to the stack.
        BlockingThread thread = _idle.TryPop(out BlockingThread? idle) ? idle : new BlockingThread("tables");
#pragma warning restore CA2000
        try
        {
            await thread.RunAsync(() =>
            {
                work();
                return Task.FromResult(true);
            });
        }
        finally
        {
            _idle.Push(thread);
            if (_isDisposed)
            {
                Dispose();
            }
        }
    }

    public void Dispose()
    {
        _isDisposed = true;
        while (_idle.TryPop(out BlockingThread? idle))
        {
            idle.Dispose();
        }
    }
}
