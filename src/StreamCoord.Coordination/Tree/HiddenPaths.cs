using StreamCoord.ZNodes;

namespace StreamCoord.Coordination.Tree;

/// <summary>Checks a write to a hidden path before anything else, because any other error would tell whether the znode exists.</summary>
internal static class HiddenPaths
{
    public static (ZNodeError Error, string Message)? Refuse(IChangeGuard? guard, ZNodeCaller caller, WriteOperation operation)
    {
        (string path, ZNodePermissions needed) = operation switch
        {
            CreateOperation create => (create.Path, ZNodePermissions.Create),
            DeleteOperation delete => (delete.Path, ZNodePermissions.Delete),
            DeleteTreeOperation delete => (delete.Path, ZNodePermissions.Delete),
            SetDataOperation set => (set.Path, ZNodePermissions.Write),
            SetAclOperation set => (set.Path, ZNodePermissions.Admin),
            CheckOperation check => (check.Path, ZNodePermissions.Read),
            CheckMissingOperation check => (check.Path, ZNodePermissions.Read),
            _ => ("", ZNodePermissions.None),
        };
        return guard?.Hides(caller, path, isAsked: needed == ZNodePermissions.Read) != true ? null
            : needed == ZNodePermissions.Read ? (ZNodeError.NoAuth, ReadRules.ExplainHidden(path))
            : guard.Check(caller, needed, path);
    }
}
