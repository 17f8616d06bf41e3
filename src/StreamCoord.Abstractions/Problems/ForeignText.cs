namespace StreamCoord.Problems;

/// <summary>Shows names that clients have chosen, so that neither a terminal nor a shell acts on them.</summary>
internal static class ForeignText
{
    /// <summary>Replaces control characters, such as a line feed or ESC, with spaces.</summary>
    public static string OneLine(string text) =>
        text.Any(char.IsControl) ? string.Concat(text.Select(each => char.IsControl(each) ? ' ' : each)) : text;

    /// <summary>Writes arguments of <c>streamcoord</c> that an operator can paste.</summary>
    /// <param name="command">The command, such as <c>groups describe</c>.</param>
    /// <param name="name">Its argument. One that looks like a flag or a file of arguments goes after <c>--</c>.</param>
    /// <param name="flags">Its flags.</param>
    public static string Command(string command, string name, string flags = "") =>
        name is ['-' or '@', ..]
            ? $"{$"{command} {flags}".TrimEnd()} -- {ProblemKind.Escape(name)}"
            : $"{command} {ProblemKind.Escape(name)}{(flags == "" ? "" : " ")}{flags}";
}
