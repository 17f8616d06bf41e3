using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace StreamCoord.TestSupport.Backups;

/// <summary>Waits for a background job.</summary>
public static class Poll
{
    /// <summary>Completes when the condition holds, or fails after a minute.</summary>
    public static async Task UntilAsync(Func<Task<bool>> condition, [CallerArgumentExpression(nameof(condition))] string text = "")
    {
        var watch = Stopwatch.StartNew();
        while (!await condition())
        {
            if (watch.Elapsed > TimeSpan.FromMinutes(1))
            {
                throw new TimeoutException($"Still false: {text}");
            }
            await Task.Delay(100);
        }
    }
}
