namespace StreamCoord.TestSupport.Disk;

/// <summary>
/// Fails each disk call of a sequence in turn, lets the sequence retry and continue, and checks the disk as a kill or a power failure
/// before each later call would leave it. Each call fails with EIO, and one that looks for a file also with EACCES.
/// </summary>
public static class FaultSweep
{
    /// <summary>Runs the sequence once for each of its calls.</summary>
    /// <typeparam name="T">What the sequence has promised so far. Immutable; equal promises have the same text.</typeparam>
    /// <param name="sequence">Prepares the disk, calls <see cref="FaultRun{T}.Arm"/>, and changes the files.</param>
    /// <param name="check">Recovers from a disk, and throws if the promise is broken.</param>
    /// <param name="stride">Fails only one in this many calls, which the seed chooses.</param>
    /// <param name="failures">How many calls in a row fail. The second is usually part of the cleanup.</param>
    public static async Task RunAsync<T>(
        Func<FaultRun<T>, Task> sequence,
        Func<SimulatedDisk, T, Task> check,
        int stride = 1,
        int failures = 1
    )
    {
        int seed = TestSeed.Next();
        var random = new Random(seed);
        HashSet<(int, string?)> seen = [];
        for (int call = random.Next(stride); ; call += stride)
        {
            if (await FailAsync(call, isDenied: false) is not { } failed)
            {
                Invariant.Holds(call >= stride);
                return;
            }
            if (failed.Split(' ')[0] is "find" or "list" or "open")
            {
                await FailAsync(call, isDenied: true);
            }
        }

        // Returns the call that failed, or null if the sequence has fewer.
        async Task<string?> FailAsync(int call, bool isDenied)
        {
            var run = new FaultRun<T>(call, failures, isDenied, random, seen);
            string step = "no crash";
            try
            {
                await sequence(run);
                run.Disarm();
                foreach ((string crash, SimulatedDisk disk, T promised) in run.Crashes)
                {
                    step = crash;
                    await check(disk, promised);
                }
                return run.Failed;
            }
            catch (Exception failure)
            {
                string error = isDenied ? "EACCES" : "EIO";
                throw new InvalidOperationException($"Seed {seed}: call {call} ({run.Failed}) failed with {error}, then {step}.", failure);
            }
        }
    }
}
