namespace StreamCoord.Security;

/// <summary>Knows who had access to a deleted topic. The ACLs of its name may be another owner's by now. Thread-safe.</summary>
public interface IFormerAcls
{
    /// <summary>Returns the ACLs that a caller must also satisfy to undo or purge a deletion, or null if there are none.</summary>
    /// <param name="changeId">The deletion's id in the list of what can be undone.</param>
    Task<AclSet?> FindAsync(string changeId);
}
