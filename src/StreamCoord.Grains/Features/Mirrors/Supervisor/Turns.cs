namespace StreamCoord.Grains.Mirrors;

/// <summary>Runs asynchronous actions one at a time, in order. Used on one grain's scheduler.</summary>
internal sealed class Turns
{
    private Task _last = Task.CompletedTask;

    public Task RunAsync(Func<Task> action) => _last = RunAfterAsync(_last, action);

    private static async Task RunAfterAsync(Task earlier, Func<Task> action)
    {
        await Task.WhenAny(earlier);
        await action();
    }
}
