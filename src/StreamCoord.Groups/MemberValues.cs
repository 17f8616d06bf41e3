namespace StreamCoord.Groups;

/// <summary>Applies the records that a group stores for each member.</summary>
internal static class MemberValues
{
    /// <summary>Sets a member's value, or removes it for a tombstone.</summary>
    public static void SetOrRemove<T>(this Dictionary<string, T> values, string memberId, T? value)
        where T : class
    {
        if (value is null)
        {
            values.Remove(memberId);
        }
        else
        {
            values[memberId] = value;
        }
    }
}
