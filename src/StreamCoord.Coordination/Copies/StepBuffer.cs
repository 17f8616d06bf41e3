using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Coordination.Copies;

/// <summary>Groups bulk changes into small transactions, and those into calls to the sequencer. Not thread-safe.</summary>
public sealed class StepBuffer(Func<IReadOnlyList<CopiedChange>, CopyStep> transactionOf)
{
    // Keeps the sequencer from other clients for about ten milliseconds.
    private const int CallBytes = 1024 * 1024;

    private List<CopyStep> _steps = [];
    private List<CopiedChange> _changes = [];
    private int _transactionBytes;
    private int _callBytes;

    /// <summary>Whether there is enough for a call.</summary>
    public bool IsFull => _callBytes >= CallBytes;

    /// <summary>Adds a step that runs before all changes that are added later.</summary>
    public void Add(CopyStep step) => _steps.Add(step);

    /// <summary>Adds a change.</summary>
    public void Add(CopiedChange change)
    {
        int sizeBytes = CopyRules.SizeOf(change);
        if (_transactionBytes + sizeBytes > CopyRules.TransactionBytes)
        {
            EndTransaction();
        }
        _changes.Add(change);
        _transactionBytes += sizeBytes;
        _callBytes += sizeBytes;
    }

    /// <summary>Removes and returns all steps.</summary>
    public IReadOnlyList<CopyStep> Take()
    {
        EndTransaction();
        List<CopyStep> taken = _steps;
        (_steps, _callBytes) = ([], 0);
        return taken;
    }

    private void EndTransaction()
    {
        if (_changes.Count > 0)
        {
            _steps.Add(transactionOf(_changes));
            (_changes, _transactionBytes) = ([], 0);
        }
    }
}
