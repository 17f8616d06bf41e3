namespace StreamCoord.TestSupport;

/// <summary>Measures the memory that code allocates.</summary>
public static class Allocations
{
    private const int Runs = 3;

    /// <summary>
    /// The runtime charges its own rare work to whichever thread causes it, such as 98 KB when its cache of casts grows. So this runs the
    /// action again while it exceeds the limit, and fails only if every run does. It cannot see memory that a pool reuses.
    /// </summary>
    public static void AssertAtMost(long bytesMax, Action action, Func<string>? describe = null)
    {
        long least = long.MaxValue;
        for (int run = 0; run < Runs && least > bytesMax; run++)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            action();
            least = Math.Min(least, GC.GetAllocatedBytesForCurrentThread() - before);
        }
        if (least > bytesMax)
        {
            throw new InvalidOperationException($"It allocated {least} bytes, and may allocate {bytesMax}. {describe?.Invoke()}");
        }
    }
}
