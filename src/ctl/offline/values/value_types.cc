#include "ctl/offline/values/value_types.h"

#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include "ctl/offline/catalog/keys.h"

namespace metasrv::ctl {
namespace {

constexpr std::string_view kTask =
    "task_id:1u task_name:2s query_text:4s comment:5s? owner:6s status:12e(0=Suspended,1=Started) created_at:14t "
    "updated_at:15t after:17s[]";

constexpr auto kStoredTypes = std::to_array<StoredType>({
    {"DatabaseMeta",
     "engine:5s engine_options:6m options:4m created_on:20t updated_on:21t comment:22s drop_on:23t? "
     "gc_in_progress:29b"},
    {"DbIdList", "id_list:1u[]"},
    {"TableIdList", "id_list:1u[]"},
    {"MaskpolicyTableIdList", "id_list:1u{}"},
    {"DBIdTableName", "db_id:1u table_name:2s"},
    {"TableCopiedFileInfo", "etag:1s? content_length:2u last_modified:3t?"},
    {"MVSourceBinding", "bound_source_generation:1u-"},
    {"TableCloneBinding", "source_table_id:1u"},
    {"IndexMeta",
     "table_id:1u index_type:2e(1=AGGREGATING,2=JOIN) created_on:3t dropped_on:4t? updated_on:6t? original_query:8s "
     "query:5s sync_creation:7b"},
    {"MarkedDeletedIndexMeta", "dropped_on:1t index_type:2e(1=AGGREGATING,2=INVERTED,3=NGRAM,4=VECTOR,5=SPATIAL)",
     false},
    {"LeastVisibleTime", "time:1t"},
    {"VacuumWatermark", "time:1t"},
    {"LockMeta", "user:1s node:2s query_id:3s created_on:4t acquired_on:5t? lock_type:6e(0=TABLE) extra_info:7m"},
    {"SequenceMeta", "create_on:1t update_on:2t comment:3s? step:5i current:6u storage_version:7u"},
    {"TagMeta", "allowed_values:1l comment:2s created_on:3t updated_on:4t? drop_on:5t?"},
    {"ObjectTagIdRefValue", "tag_allowed_value:1s"},
    {"EmptyProto", ""},
    {"StageFile", "path:1s size:2u md5:3s? last_modified:4t creator:5M(UserIdentity)? etag:6s?"},
    {"QueryTokenInfo", "token_type:1e(1=Refresh,2=Session) parent:2s?"},
    {"NetworkPolicy", "name:1s allowed_ip_list:2s[] blocked_ip_list:3s[] comment:4s create_on:5t update_on:6t?"},
    {"PasswordPolicy",
     "name:1s min_length:2u max_length:3u min_upper_case_chars:4u min_lower_case_chars:5u min_numeric_chars:6u "
     "min_special_chars:7u min_age_days:8u max_age_days:9u max_retries:10u lockout_time_mins:11u history:12u "
     "comment:13s "
     "create_on:14t update_on:15t?"},
    {"TenantQuota", "max_databases:1u max_tables_per_database:2u max_stages:3u max_files_per_stage:4u max_users:5u"},
    {"OwnershipInfo", "object:2O(OwnedObject) role:1s"},
    {"ProcedureIdentity", "name:1s args:2s"},
    {"ClientSession", ""},
    {"DatamaskMeta", "args:7p(1) return_type:2s body:3s comment:4s? create_on:5t update_on:6t?"},
    {"MaskPolicyTableId", "", false},
    {"RowAccessPolicyMeta", "args:6p(1) body:2s comment:3s? create_on:4t update_on:5t?"},
    {"RowAccessPolicyTableId", ""},
    // For the following types, only some of the fields are shown.
    {"TableMeta",
     "schema:1N engine:6s engine_options:7m options:5m cluster_key:9s? created_on:20t updated_on:21t comment:22s "
     "drop_on:24t? statistics:23N"},
    {"CatalogMeta", "catalog_option:2N created_on:20t"},
    {"DictionaryMeta", "source:1s schema:3N primary_column_ids:5u[] comment:6s created_on:7t updated_on:8t?"},
    {"MVDefinition", "original_query:1s query:2s logical_schema:3N sync_creation:4b"},
    {"UserInfo", "name:1s hostname:2s auth_info:3N grants:4G option:6N created_on:11t? update_on:12t?"},
    {"RoleInfo", "name:1s grants:2G created_on:3t? update_on:4t? comment:5s?"},
    {"StageInfo",
     "stage_name:1s stage_type:2e(0=LegacyInternal,1=External,2=Internal,3=User) stage_params:3N comment:6s "
     "number_of_files:7u created_on:10t?"},
    {"UserDefinedFunction", "name:1s description:2s"},
    {"UserDefinedFileFormat", "name:1s file_format_params:2N creator:3N"},
    {"UserDefinedConnection", "name:1s storage_type:2s storage_params:3x"},
    {"ProcedureMeta", "arg_names:5s[] created_on:10t updated_on:11t script:13s comment:12s procedure_language:14s"},
    {"Task", kTask},
    {"DataShareMeta",
     "provider:1s name:2s created_on:3t comment:4s? accounts:5s[] database:6M(SharedDatabase)? tables:7k(SharedTable) "
     "connection:8N"},
    {"NetworkRule", "name:1s value_list:2s[]"},
    {"ExternalAccessIntegration", "name:1s allowed_network_rules:2s[] enabled:3b"},
    {"TaskMessage", "message:0O(TaskMessage)", true, false},
});

constexpr auto kDetailedTypes = std::to_array<StoredType>({
    {"TableMeta", "schema:1C statistics:23M(TableStatistics)"},
    {"DictionaryMeta", "schema:3C"},
    {"MVDefinition", "logical_schema:3C"},
    {"CatalogMeta", "catalog_option:2O(CatalogOption)"},
    {"UserInfo", "auth_info:3O(AuthInfo) grants:4g option:6M(UserOption)"},
    {"RoleInfo", "grants:2g"},
    {"StageInfo", "stage_params:3M(StageParams) file_format_params:9O(FileFormat)"},
    {"UserDefinedFunction", "definition:0O(UdfDefinition)"},
    {"UserDefinedFileFormat", "file_format_params:2O(FileFormat) creator:3M(UserIdentity)"},
    {"DatabaseNameIdent", "tenant:1s db_name:2s"},
    {"CatalogNameIdent", "tenant:1s catalog_name:2s"},
    {"MVSourceBindingVersion", "current_source_generation:1u"},
});

constexpr std::string_view kBucket = "endpoint_url:1s bucket:2s root:3s credential:4h";

constexpr auto kNamedTypes = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"UserIdentity", "username:1s hostname:2s"},
    {"OwnedObject",
     "1=Database 2=Table 3=UDF 4=Stage 5=Warehouse 6=Connection 7=Sequence 8=Procedure 9=MaskingPolicy "
     "10=RowAccessPolicy"},
    {"Database", "catalog_name:1s db_id:2u"},
    {"Table", "catalog_name:1s db_id:2u table_id:3u"},
    {"UDF", "name:1s"},
    {"Stage", "name:1s"},
    {"Warehouse", "id:1s"},
    {"Connection", "name:1s"},
    {"Sequence", "name:1s"},
    {"Procedure", "procedure_id:1u"},
    {"MaskingPolicy", "policy_id:1u"},
    {"RowAccessPolicy", "policy_id:1u"},
    {"TaskMessage", "1=ExecuteTask 2=ScheduleTask 3=DeleteTask 4=AfterTask 5=DeleteTask"},
    {"Task", kTask},
    {"SharedDatabase", "id:1u shared_on:2t?"},
    {"SharedTable", "shared_on:1t?"},
    {"TableStatistics", "number_of_rows:1u data_bytes:2u"},
    {"CatalogOption", "2=Hive 3=Iceberg"},
    {"Hive", "address:1s"},
    {"Iceberg", "catalog:0O(IcebergCatalog)"},
    {"IcebergCatalog", "2=Rest 3=Hms 4=Glue"},
    {"Rest", "uri:1s warehouse:2s props:3x"},
    {"AuthInfo", "1=NoPassword 2=Password 3=JWT"},
    {"Password", "hash_value:1h"},
    {"UserOption", "flags:1u default_role:2s? network_policy:3s? password_policy:4s? disabled:5b?"},
    {"StageParams", "storage:1O(Storage)"},
    {"Storage", "1=S3 2=Fs 3=Gcs 4=Oss 5=Webhdfs 6=Obs 7=Cos"},
    {"S3", "region:1s endpoint_url:2s bucket:5s root:6s role_arn:11s access_key_id:3h secret_access_key:4h"},
    {"Fs", "root:1s"},
    {"Gcs", kBucket},
    {"Oss", kBucket},
    {"Obs", kBucket},
    {"Cos", kBucket},
    {"FileFormat", "1=Parquet 2=Csv 3=Tsv 4=Json 5=NdJson 6=Xml 7=Orc"},
    {"Csv", "headers:2u field_delimiter:3s record_delimiter:4s"},
    {"UdfDefinition", "3=Lambda 4=Server 6=Script"},
    {"Lambda", "parameters:1s[] body:2s"},
    {"Server", "address:1s handler:2s language:3s"},
    {"Script", "code:1s handler:2s language:3s"},
});

const StoredType* FindType(std::span<const StoredType> types, std::string_view key) {
  const KeySpace* const space = KeySpaceOf(key);
  if (space == nullptr) return nullptr;
  const auto found = std::ranges::find(types, space->value, &StoredType::name);
  return found == types.end() ? nullptr : &*found;
}

}  // namespace

const StoredType* FindStoredType(std::string_view key) { return FindType(kStoredTypes, key); }

const StoredType* FindDetailedType(std::string_view key) { return FindType(kDetailedTypes, key); }

std::string_view FindNamedType(std::string_view name) {
  const auto found = std::ranges::find(kNamedTypes, name, [](const auto& known) { return known.first; });
  return found == kNamedTypes.end() ? std::string_view() : found->second;
}

}  // namespace metasrv::ctl
