using StreamCoord.Log.Storage;

namespace StreamCoord.Log.Tests;

public sealed class IoThreadPoolTests
{
    [Fact]
    public async Task AnUnhandledException_GoesToTheHandler_AndTheThreadContinues()
    {
        Exception? reported = null;
        using var pool = new IoThreadPool("test", 1) { Failed = failure => reported = failure };

        pool.Post(new BrokenWork());

        Assert.IsType<InvalidOperationException>(await pool.RunAsync(() => reported));
    }

    private sealed class BrokenWork : IIoWork
    {
        public void Run() => throw new InvalidOperationException();
    }
}
