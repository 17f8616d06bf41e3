namespace StreamCoord.Log.Storage;

/// <summary>
/// Processes large files in steps, because a latency-sensitive flush must wait for all earlier disk work. Blocking and stateless.
/// </summary>
public static class LargeFiles
{
    /// <summary>The size of one step: a few milliseconds of disk time.</summary>
    public const int StepBytes = 2 * 1_048_576;

    /// <summary>Shrinks a file step by step and deletes it, if it exists. The file must have no readers.</summary>
    public static void DeleteInSteps(this ILogDisk disk, string path)
    {
        if (disk.Exists(path))
        {
            using ILogFile file = disk.Open(path);
            foreach (long _ in file.ShrinkInSteps()) { }
        }
        disk.Delete(path);
    }

    /// <summary>Shrinks a file to at most one step, and yields its length after each. The file must have no readers.</summary>
    internal static IEnumerable<long> ShrinkInSteps(this ILogFile file)
    {
        // Truncating within a page cache folio (at most 2 MiB, aligned) zeroes the rest of it, even while a socket is still sending it.
        for (long left = (file.LengthBytes - 1) / StepBytes * StepBytes; left > 0; left -= StepBytes)
        {
            file.SetLength(left);
            yield return left;
        }
    }
}
