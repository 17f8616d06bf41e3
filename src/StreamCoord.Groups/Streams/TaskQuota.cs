namespace StreamCoord.Groups.Streams;

/// <summary>
/// Counts how many tasks each member gets, and keeps the counts within one of each other. The tasks that do not divide evenly are spread
/// over the processes in proportion to their members, so that a small application uses all its instances. Not thread-safe.
/// </summary>
/// <remarks>The members' places add up to the number of tasks, so while a task is left, some member can take it.</remarks>
internal sealed class TaskQuota
{
    private readonly int[] _processOf;
    private readonly int[] _counts;
    private readonly int _even;

    // The places above the even count that only a process's members may take, and those that any member may.
    private readonly int[] _reserved;
    private int _free;

    /// <param name="taskCount">How many tasks there are.</param>
    /// <param name="processOf">The process of each member. Members and processes are numbered from 0.</param>
    /// <param name="processSizes">The number of members in each process.</param>
    public TaskQuota(int taskCount, int[] processOf, int[] processSizes)
    {
        (_processOf, _counts) = (processOf, new int[processOf.Length]);
        (_even, int rest) = Math.DivRem(taskCount, processOf.Length);
        _reserved = [.. processSizes.Select(size => (int)((long)rest * size / processOf.Length))];
        _free = rest - _reserved.Sum();
    }

    public int CountOf(int member) => _counts[member];

    /// <summary>Counts one more task for a member, unless it has its share.</summary>
    public bool TryTake(int member)
    {
        if (_counts[member] >= _even)
        {
            ref int places = ref _reserved[_processOf[member]] > 0 ? ref _reserved[_processOf[member]] : ref _free;
            if (_counts[member] > _even || places == 0)
            {
                return false;
            }
            places--;
        }
        _counts[member]++;
        return true;
    }
}
