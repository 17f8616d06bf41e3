using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace StreamCoord.TestSupport;

/// <summary>Waits for an asynchronous effect. If it does not occur, the test fails with the text of the condition.</summary>
public static class Poll
{
    private static readonly TimeSpan DefaultLimit = TimeSpan.FromMinutes(2);

    /// <summary>Completes when the condition holds.</summary>
    /// <param name="condition">Checked at once, and then less and less often, so that a long wait takes little CPU time.</param>
    /// <param name="text">Names the condition.</param>
    /// <param name="pauseMsMax">The longest pause. Pass 1 if each check advances a test's clock.</param>
    /// <param name="limit">The longest wait, if the test has a bound of its own. See <see cref="RealTime"/>.</param>
    /// <param name="state">Describes what was found instead, for the failure's message.</param>
    public static async Task UntilAsync(
        Func<Task<bool>> condition,
        [CallerArgumentExpression(nameof(condition))] string text = "",
        int pauseMsMax = 100,
        TimeSpan? limit = null,
        Func<string>? state = null
    )
    {
        var watch = Stopwatch.StartNew();
        while (!await condition())
        {
            if (watch.Elapsed > RealTime.Limit(limit ?? DefaultLimit))
            {
                throw new TimeoutException($"After {watch.Elapsed}, this is still false: {text}\n{state?.Invoke()}");
            }
            await Task.Delay((int)Math.Clamp(watch.ElapsedMilliseconds / 4, 1, pauseMsMax));
        }
    }

    /// <summary>Completes when a condition in memory holds. Such a check is cheap, so it is repeated more often.</summary>
    public static Task UntilAsync(
        Func<bool> condition,
        [CallerArgumentExpression(nameof(condition))] string text = "",
        int pauseMsMax = 10,
        TimeSpan? limit = null,
        Func<string>? state = null
    ) => UntilAsync(() => Task.FromResult(condition()), text, pauseMsMax, limit, state);

    /// <summary>Reads until the value meets the condition, and returns it. A failure shows the last value.</summary>
    public static async Task<T> ForAsync<T>(
        Func<Task<T>> read,
        Func<T, bool> condition,
        TimeSpan? limit = null,
        Func<T, string>? describe = null,
        [CallerArgumentExpression(nameof(condition))] string text = ""
    )
    {
        T last = default!;
        await UntilAsync(async () => condition(last = await read()), text, limit: limit, state: () => describe?.Invoke(last) ?? $"{last}");
        return last;
    }

    /// <summary>Repeats a call while it throws a transient exception, and returns its result.</summary>
    public static async Task<T> RetryAsync<T>(
        Func<Task<T>> call,
        Func<Exception, bool> isTransient,
        TimeSpan? limit = null,
        [CallerArgumentExpression(nameof(call))] string text = ""
    )
    {
        return (await ForAsync(TryAsync, tried => tried.Failure is null, limit, tried => $"{tried.Failure}", $"{text} succeeds")).Result;

        async Task<(T Result, Exception? Failure)> TryAsync()
        {
            try
            {
                return (await call(), null);
            }
            catch (Exception failure) when (isTransient(failure))
            {
                return (default!, failure);
            }
        }
    }

    /// <summary>Advances a test's clock until the condition holds. A single step could come before the timer that it should fire.</summary>
    public static Task AdvanceUntilAsync(Action step, Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string text = "")
    {
        return UntilAsync(Check, text, pauseMsMax: 1);

        bool Check()
        {
            if (condition())
            {
                return true;
            }
            step();
            return false;
        }
    }
}
