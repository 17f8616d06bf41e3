-- Lets a silo read only the rows that have changed. Triggers record the transactions, so the changes of older builds count too. See
-- src/StreamCoord.Grains/Node/Leadership/ChangedRows.cs. Needs PostgreSQL 13 or later.
--
-- This script records a negative version, so older builds can still use the database. See src/StreamCoord.Grains/Node/Storage/Schema.cs.
--
-- Apply the scripts in numeric order: psql --set ON_ERROR_STOP=1 --file <this file> <database>

BEGIN;

ALTER TABLE partition_leadership ADD COLUMN changed_by xid8 NOT NULL DEFAULT '0';
CREATE INDEX partition_leadership_changed_by ON partition_leadership (changed_by);

-- The last transactions that have deleted rows. Each replaces those that it can see.
CREATE TABLE leadership_deletion
(
    deleted_by xid8 PRIMARY KEY
);

CREATE FUNCTION note_leadership_change() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    NEW.changed_by := pg_current_xact_id();
    RETURN NEW;
END
$$;

CREATE FUNCTION note_leadership_deletion() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
    DELETE FROM leadership_deletion WHERE deleted_by IN (SELECT deleted_by FROM leadership_deletion FOR UPDATE SKIP LOCKED);
    INSERT INTO leadership_deletion VALUES (pg_current_xact_id());
    RETURN NULL;
END
$$;

CREATE TRIGGER note_change BEFORE INSERT OR UPDATE ON partition_leadership FOR EACH ROW EXECUTE FUNCTION note_leadership_change();
CREATE TRIGGER note_deletion AFTER DELETE ON partition_leadership FOR EACH STATEMENT EXECUTE FUNCTION note_leadership_deletion();

INSERT INTO schema_version (version, name) VALUES (-8, 'leadership_changes');

COMMIT;
