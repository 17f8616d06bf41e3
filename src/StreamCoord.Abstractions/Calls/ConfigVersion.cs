namespace StreamCoord;

/// <summary>
/// A late duplicate of a change of configuration would undo later changes, such as the end of a short retention. So the changes are
/// validated first, and applied only to the version that they were validated against. Stateless.
/// </summary>
internal static class ConfigVersion
{
    private const string Key = "streamcoord.topic-config";

    /// <summary>In a grain: the version that the caller has validated its changes against, if any.</summary>
    public static Zxid? Meant => RequestContext.Get(Key) is long meant and not 0 ? new Zxid(meant) : null;

    /// <summary>In a grain: true if changes leave a configuration as it is. They need no version, so a retry of them succeeds.</summary>
    public static bool AreSame(IReadOnlyDictionary<string, string> present, IReadOnlyDictionary<string, string> changed) =>
        present.Count == changed.Count && !changed.Except(present).Any();

    /// <param name="alter">The call. Its argument is true if it must only validate.</param>
    /// <param name="read">Returns a response's error, and the version that a validation has found.</param>
    /// <param name="ask">Makes each call, and may retry it. By default, a call is made once.</param>
    /// <exception cref="OperationRefusedException">See <see cref="ChangeTickets.RequireFirstAttempt"/>.</exception>
    public static async Task<T> AlterAsync<T>(
        Func<bool, Task<T>> alter,
        Func<T, (ErrorCode Error, Zxid Version)> read,
        Func<Func<Task<T>>, Task<T>>? ask
    )
    {
        ask ??= call => call();
        // A round is repeated only if another change has succeeded.
        while (true)
        {
            int attempts = 0;
            T reply = await ask(() => CallAsync(Zxid.Zero, () => alter(true))).ConfigureAwait(false);
            if (read(reply) is (ErrorCode.None, var version))
            {
                reply = await ask(() =>
                    {
                        attempts++;
                        return CallAsync(version, () => alter(false));
                    })
                    .ConfigureAwait(false);
            }
            if (read(reply).Error != ErrorCode.InvalidUpdateVersion)
            {
                return reply;
            }
            ChangeTickets.RequireFirstAttempt(attempts);
        }
    }

    /// <summary>Makes a call that names a version. Zero names none, also if the current call has named one.</summary>
    public static async Task<T> CallAsync<T>(Zxid version, Func<Task<T>> call)
    {
        RequestContext.Set(Key, version.Value);
        return await call().ConfigureAwait(false);
    }
}
