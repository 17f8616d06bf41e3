using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace StreamCoord.TestSupport;

/// <summary>Waits for an asynchronous effect. If it does not occur, the test fails with the text of the condition.</summary>
public static class Poll
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    /// <summary>Completes when the condition holds.</summary>
    /// <param name="condition">Checked at once, and then less and less often, so that a long wait takes little CPU time.</param>
    /// <param name="text">Names the condition.</param>
    /// <param name="pauseMsMax">The longest pause. Pass 1 if each check advances a test's clock.</param>
    public static async Task UntilAsync(
        Func<Task<bool>> condition,
        [CallerArgumentExpression(nameof(condition))] string text = "",
        int pauseMsMax = 100
    )
    {
        var watch = Stopwatch.StartNew();
        while (!await condition())
        {
            if (watch.Elapsed > Limit)
            {
                throw new TimeoutException($"After {Limit}, this is still false: {text}");
            }
            await Task.Delay((int)Math.Clamp(watch.ElapsedMilliseconds / 10, 1, pauseMsMax));
        }
    }

    /// <summary>Completes when a condition in memory holds. Such a check is cheap, so it is repeated more often.</summary>
    public static Task UntilAsync(
        Func<bool> condition,
        [CallerArgumentExpression(nameof(condition))] string text = "",
        int pauseMsMax = 10
    ) => UntilAsync(() => Task.FromResult(condition()), text, pauseMsMax);
}
